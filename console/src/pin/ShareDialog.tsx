import { isLoopback, links } from '../links';
import { settings } from '../state/cluster';
import { text } from '../text';
import { CopyButton } from '../ui/CopyButton';
import { InfoDialog } from '../ui/Dialog';

/** Offers links to a CID that the peer has returned. Content is never shown inside the console. */
export function ShareDialog({ cid }: { cid: string }) {
  const words = text.share;
  const segment = encodeURIComponent(cid);
  const gateways = (settings.value?.gateways ?? []).filter((gateway) => /^https?:\/\//i.test(gateway));
  const choices = [
    ...gateways.map((gateway) => ({
      title: words.gateway,
      href: `${gateway.replace(/\/+$/, '')}/ipfs/${segment}`,
      audience: isLoopback(gateway) ? words.localOnly : words.anyone,
    })),
    { title: words.publicGateway, href: `https://dweb.link/ipfs/${segment}`, audience: words.publicOnly },
    { title: words.address, href: `ipfs://${segment}`, audience: words.ipfsUsers },
    { title: words.page, href: location.origin + links.pin(cid), audience: words.consoleUsers },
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
    </InfoDialog>
  );
}
