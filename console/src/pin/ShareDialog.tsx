import { getGatewayLinks } from '../content/contentLinks';
import { isLoopback, links } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { CopyButton } from '../ui/CopyButton';
import { InfoDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';

/** Offers the links under which other people can reach a pin, and says who can open each. */
export function ShareDialog({ cid, isServed = true }: { cid: string; isServed?: boolean }) {
  const words = text.share;
  const segment = encodeURIComponent(cid);
  const network = useCall('OverviewService/GetIpfsNetwork', {});
  const gateways = isServed ? getGatewayLinks(cid) : [];
  const choices = [
    ...gateways.map((href) => ({ title: words.gateway, href, audience: isLoopback(href) ? words.localOnly : words.anyone })),
    { title: words.address, href: `ipfs://${segment}`, audience: words.ipfsUsers },
    { title: words.page, href: location.origin + links.pin(cid), audience: words.consoleUsers },
    ...(network.data?.isPublic
      ? [{ title: words.publicGateway, href: `https://dweb.link/ipfs/${segment}`, audience: words.publicOnly }]
      : []),
  ];
  return (
    <InfoDialog title={words.title}>
      {choices.map(({ title, href, audience }) => (
        <div key={href} class="field">
          <h3>{title}</h3>
          <div class="copyable">
            <a href={href} target="_blank" rel="noreferrer">
              <code>{href}</code>
            </a>
            <CopyButton value={() => href} label={text.copy(title)} />
          </div>
          <small>{audience}</small>
        </div>
      ))}
      {!isServed && <p class="muted">{words.notServed}</p>}
      <Loaded query={network}>{({ isPublic }) => !isPublic && <p class="muted">{words.privateNetwork}</p>}</Loaded>
    </InfoDialog>
  );
}
