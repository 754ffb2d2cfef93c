import { Download, ExternalLink } from 'lucide';
import { useLocation } from 'preact-iso';
import type { ContentInfo } from '../api/schema';
import { links } from '../links';
import { settings } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import type { ButtonProps } from '../ui/Button';
import { Icon } from '../ui/Icon';
import { createFolderLink, createLink, findSiteLink, openTab, save } from './contentLinks';

interface Place {
  cid: string;
  path: string;
}

export const DownloadButton = ({ cid, path, ...button }: Place & ButtonProps) => (
  <ActionButton {...button} icon={Download} attempt={text.attempts.download} action={async () => save((await createLink(cid, path)).url)} />
);

/** Opens a file in a new tab, and a folder on an IPFS gateway if there is one. */
export function OpenButton({ cid, path, info }: Place & { info: ContentInfo }) {
  if (info.type === 'ENTRY_TYPE_FILE') {
    return (
      <ActionButton icon={ExternalLink} attempt={text.attempts.open} action={async () => openTab((await createLink(cid, path)).url)}>
        {text.content.open}
      </ActionButton>
    );
  }
  if (info.type === 'ENTRY_TYPE_DIRECTORY' && settings.value?.gatewayNeedsKey) {
    return (
      <ActionButton icon={ExternalLink} attempt={text.attempts.open} action={async () => openTab(await createFolderLink(cid, path))}>
        {text.content.open}
      </ActionButton>
    );
  }
  const site = info.type === 'ENTRY_TYPE_DIRECTORY' && findSiteLink(cid, path);
  return site ? (
    <a class="button" href={site} target="_blank" rel="noreferrer">
      <Icon shape={ExternalLink} />
      {text.content.open}
    </a>
  ) : null;
}

/** Opens a pin whose kind is not known yet: a file in a new tab, and anything else on the pin's page. */
export function OpenPinButton({ cid, label }: { cid: string; label: string }) {
  const { route } = useLocation();

  async function open() {
    const { url, info } = await createLink(cid);
    if (info?.type === 'ENTRY_TYPE_FILE') openTab(url);
    else route(links.pin(cid));
  }

  return <ActionButton kind="quiet" icon={ExternalLink} label={label} attempt={text.attempts.open} action={open} />;
}
