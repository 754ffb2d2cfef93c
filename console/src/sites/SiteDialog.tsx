import { useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { toLines } from '../add/draft';
import { call } from '../api/client';
import type { Site } from '../api/schema';
import { links } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, LinesField, NumberField, Select, TextField } from '../ui/fields';
import { notifyWarnings } from './Findings';

const words = text.sites;
const DEFAULT_KEEP = 10;

type Style = keyof typeof words.styles;

export const getStyle = ({ style }: Site): Style => (style === 'SITE_STYLE_WEB' ? style : 'SITE_STYLE_IPFS');

/** Changes a site, or without one creates it. */
export function SiteDialog({ site }: { site?: Site }) {
  const { route } = useLocation();
  const [name, setName] = useState('');
  const [typedHosts, setTypedHosts] = useState(site?.hosts.join('\n') ?? '');
  const [owner, setOwner] = useState(site?.owner ?? '');
  const [keep, setKeep] = useState(String(site?.keep ?? DEFAULT_KEEP));
  const [ipns, setIpns] = useState(site?.ipns ?? false);
  const [assetFallback, setAssetFallback] = useState(site?.assetFallback ?? true);
  const [follow, setFollow] = useState(site?.follow ?? '');
  const [chosenStyle, setChosenStyle] = useState<Style>();
  // Until the user chooses, the field shows what the cluster will use.
  const style = chosenStyle ?? (site ? getStyle(site) : follow.trim() ? 'SITE_STYLE_IPFS' : 'SITE_STYLE_WEB');
  const users = useCall('UserService/ListUsers', {}).data?.users ?? [];
  const owners = [owner, ...users.filter(({ role }) => role === 'USER_ROLE_PIN').map((user) => user.name)].filter(Boolean);

  async function save() {
    const hosts = toLines(typedHosts.toLowerCase());
    const settings = { owner, keep: Number(keep), ipns, assetFallback, follow: follow.trim(), style: chosenStyle };
    if (!site) return route(links.site((await call('SiteService/CreateSite', { ...settings, name: name.trim(), hosts })).id));
    const addHosts = hosts.filter((host) => !site.hosts.includes(host));
    const removeHosts = site.hosts.filter((host) => !hosts.includes(host));
    notifyWarnings((await call('SiteService/UpdateSite', { ...settings, name: site.id, addHosts, removeHosts })).warnings);
  }

  return (
    <FormDialog title={site ? words.editTitle(site.name) : words.create} attempt={text.attempts.save} confirm={text.save} action={save}>
      {!site && <TextField required label={text.columns.name} hint={words.nameHint} value={name} onChange={setName} />}
      <LinesField label={words.hosts} hint={words.hostsHint} value={typedHosts} onChange={setTypedHosts} />
      <Select
        label={words.owner}
        hint={words.ownerHint}
        options={Object.fromEntries([['', text.none], ...owners.map((user) => [user, user])])}
        value={owner}
        onChange={setOwner}
      />
      <Select
        label={words.style}
        hint={words.styleHint}
        options={words.styles}
        value={style}
        onChange={(value) => setChosenStyle(value as Style)}
      />
      <NumberField required min={1} label={words.keep} value={keep} onChange={setKeep} />
      <Checkbox label={words.assetFallback} value={assetFallback} onChange={setAssetFallback} />
      <Checkbox label={words.wantsIpns} value={ipns} onChange={setIpns} />
      <TextField label={words.follows} hint={words.followHint} value={follow} onChange={setFollow} />
    </FormDialog>
  );
}
