import type { ComponentChildren } from 'preact';
import { getGatewayLinks, getPageLink, splitPath, toUrlPath } from '../content/contentLinks';
import { isLoopback, links } from '../links';
import { mayPin, settings } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { InfoDialog } from '../ui/Dialog';
import { GuideLink } from '../ui/GuideLink';
import { Loaded } from '../ui/Loaded';
import { LinkLine } from './LinkLine';
import { GatewayReach, MissingStep } from './MissingStep';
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

function Choice({ title, href, children }: { title: string; href?: string; children: ComponentChildren }) {
  return (
    <div class="field">
      <h3>{title}</h3>
      {href && <LinkLine href={href} name={title} />}
      {children}
    </div>
  );
}

function GatewayChoices({ cid, path }: { cid: string; path: string }) {
  const gateways = getGatewayLinks(cid, path);
  return (
    <>
      {gateways.map((href) => (
        <Choice key={href} title={words.gateway} href={href}>
          {!isLoopback(href) && <small>{words.anyone}</small>}
          <GatewayReach href={href} />
        </Choice>
      ))}
      {gateways.length === 0 && (
        <Choice title={words.gateway}>
          {settings.value?.gatewayNeedsKey ? (
            <MissingStep page="share/share-a-file">{words.missing.access}</MissingStep>
          ) : (
            <GatewayReach href="" />
          )}
        </Choice>
      )}
    </>
  );
}

/** Offers the links under which other people can reach a pin or a path below it. It says who can open each, or what it still needs. */
export function ShareDialog({ cid, path = '', isServed = true }: { cid: string; path?: string; isServed?: boolean }) {
  const segment = toUrlPath(cid, path);
  const name = splitPath(path).at(-1);
  const network = useCall('OverviewService/GetIpfsNetwork', {});
  const isPublic = network.data?.isPublic;
  return (
    <InfoDialog title={name ? words.titleOf(name) : words.title}>
      {isServed &&
        (settings.value?.caller?.user ? (
          <SignedLink cid={cid} path={path} isPublic={isPublic} />
        ) : (
          <Choice title={words.signed.title}>
            <MissingStep page="share/share-a-file">{words.missing.key}</MissingStep>
          </Choice>
        ))}
      {isServed ? <GatewayChoices cid={cid} path={path} /> : <p class="muted">{words.notServed}</p>}
      <Choice title={words.address} href={`ipfs://${segment}`}>
        {isPublic === false ? (
          <MissingStep page="share/serve-files">{words.missing.network}</MissingStep>
        ) : (
          <small>
            {words.ipfsUsers} <GuideLink page="share/public-access" />
          </small>
        )}
      </Choice>
      <Choice title={words.page} href={getPageLink(cid, path)}>
        {isLoopback(location.href) ? <MissingStep page="share/tls">{words.missing.api}</MissingStep> : <small>{words.consoleUsers}</small>}
      </Choice>
      <Loaded query={network}>
        {() =>
          isPublic && (
            <Choice title={words.publicGateway} href={`https://dweb.link/ipfs/${segment}`}>
              <small>
                {words.publicOnly} <GuideLink page="share/public-access" />
              </small>
            </Choice>
          )
        }
      </Loaded>
      {name && <small>{words.revealsFolder}</small>}
      {name && !settings.value?.gatewayNeedsKey && <OwnCid cid={cid} path={path} />}
    </InfoDialog>
  );
}
