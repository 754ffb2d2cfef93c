import { Download, ExternalLink } from 'lucide';
import { useLocation } from 'preact-iso';
import type { ContentInfo } from '../api/schema';
import { links } from '../links';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import type { ButtonProps } from '../ui/Button';
import { notify } from '../ui/Toast';
import { createLink, findSiteLink, openTab, save, withFolderFormat } from './contentLinks';

interface Place {
  cid: string;
  path: string;
}

async function download(cid: string, path: string) {
  const link = await createLink(cid, path);
  save(withFolderFormat(link, 'zip'));
  if (link.info?.type === 'ENTRY_TYPE_DIRECTORY') notify(text.content.zipNames);
}

export const DownloadButton = ({ cid, path, ...button }: Place & ButtonProps) => (
  <ActionButton {...button} icon={Download} attempt={text.attempts.download} action={() => download(cid, path)} />
);

/** Opens a file or a folder in a new tab, through the console's own port. Only a gateway runs the scripts of a web site. */
export function OpenButton({ cid, path, info }: Place & { info: ContentInfo }) {
  const isFolder = info.type === 'ENTRY_TYPE_DIRECTORY';
  if (!isFolder && info.type !== 'ENTRY_TYPE_FILE') return null;
  const site = isFolder && findSiteLink(cid, path);
  const open = async () => openTab(withFolderFormat(await createLink(cid, path), 'html'));
  return (
    <>
      <ActionButton icon={ExternalLink} attempt={text.attempts.open} action={open}>
        {text.content.open}
      </ActionButton>
      {site && (
        <a class="button" href={site} target="_blank" rel="noreferrer">
          {text.content.openOnGateway}
        </a>
      )}
    </>
  );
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
