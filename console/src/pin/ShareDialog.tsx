import { getGatewayLinks, splitPath, toUrlPath } from '../content/contentLinks';
import { isLoopback, links } from '../links';
import { mayPin, settings } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { InfoDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { LinkLine } from './LinkLine';
import { SignedLink } from './SignedLink';

const words = text.share;

/** Shows the CID of an entry of a folder, and offers the pin that a link with that CID needs. */
function OwnCid({ cid, path }: { cid: string; path: string }) {
  const info = useCall('ContentService/GetContentInfo', { cid, path });
  return (
    <details>
      <summary>{words.ownCid}</summary>
      <Loaded query={info}>
        {(entry) => (
          <div class="field">
            <Copyable value={entry.cid} name={text.columns.cid} />
            <small>{words.ownCidMeaning}</small>
            {mayPin.value && (
              <div>
                <a class="button" href={links.add({ cid: entry.cid, name: entry.name })}>
                  {words.pinSeparately}
                </a>
              </div>
            )}
          </div>
        )}
      </Loaded>
    </details>
  );
}

/** Offers the links under which other people can reach a pin or a path below it, and says who can open each. */
export function ShareDialog({ cid, path = '', isServed = true }: { cid: string; path?: string; isServed?: boolean }) {
  const segment = toUrlPath(cid, path);
  const name = splitPath(path).at(-1);
  const network = useCall('OverviewService/GetIpfsNetwork', {});
  const gateways = isServed ? getGatewayLinks(cid, path) : [];
  const choices = [
    ...gateways.map((href) => ({ title: words.gateway, href, audience: isLoopback(href) ? words.localOnly : words.anyone })),
    { title: words.address, href: `ipfs://${segment}`, audience: words.ipfsUsers },
    { title: words.page, href: location.origin + links.pin(cid, path), audience: words.consoleUsers },
    ...(network.data?.isPublic
      ? [{ title: words.publicGateway, href: `https://dweb.link/ipfs/${segment}`, audience: words.publicOnly }]
      : []),
  ];
  return (
    <InfoDialog title={name ? words.titleOf(name) : words.title}>
      {isServed && settings.value?.caller?.user && <SignedLink cid={cid} path={path} isPublic={network.data?.isPublic} />}
      {choices.map(({ title, href, audience }) => (
        <div key={href} class="field">
          <h3>{title}</h3>
          <LinkLine href={href} name={title} />
          <small>{audience}</small>
        </div>
      ))}
      {name && <small>{words.revealsFolder}</small>}
      {name && !settings.value?.gatewayNeedsKey && <OwnCid cid={cid} path={path} />}
      {!isServed && <p class="muted">{words.notServed}</p>}
      <Loaded query={network}>{({ isPublic }) => !isPublic && <p class="muted">{words.privateNetwork}</p>}</Loaded>
    </InfoDialog>
  );
}
