import { useLocation } from 'preact-iso';
import { toLines } from '../add/draft';
import { call } from '../api/client';
import type { Site } from '../api/schema';
import { links } from '../links';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, LinesField, NumberField, Select, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useForm } from '../ui/useForm';
import { notifyWarnings } from './Findings';

const words = text.sites;
const DEFAULT_KEEP = 10;

type Style = keyof typeof words.styles;

export const getStyle = ({ style }: Site): Style => (style === 'SITE_STYLE_WEB' ? style : 'SITE_STYLE_IPFS');

const toValues = (site?: Site) => ({
  name: '',
  hosts: site?.hosts.join('\n') ?? '',
  owner: site?.owner ?? '',
  keep: String(site?.keep ?? DEFAULT_KEEP),
  ipns: site?.ipns ?? false,
  assetFallback: site?.assetFallback ?? true,
  follow: site?.follow ?? '',
  style: site && getStyle(site),
});

/** Warns of the versions that a smaller number to keep removes: all but previews that are older than that many readable ones. */
function DroppedVersions({ site, keep }: { site: Site; keep: number }) {
  const versions = useCall('SiteService/ListSiteVersions', { name: site.id }, 5000).data?.versions.filter(({ preview }) => !preview);
  const last = versions?.filter(({ state }) => state === 'SITE_VERSION_STATE_LIVE')[keep - 1];
  const count = versions && (last ? versions.length - 1 - versions.indexOf(last) : 0);
  return count === 0 ? null : <Notice tone="warning">{words.dropsVersions(count)}</Notice>;
}

/** Changes a site, or without one creates it. */
export function SiteDialog({ site }: { site?: Site }) {
  const { route } = useLocation();
  const { original, values, changes, update, bind } = useForm(toValues(site));
  // Until the user chooses, the field shows what the cluster will use.
  const style = values.style ?? (values.follow.trim() ? 'SITE_STYLE_IPFS' : 'SITE_STYLE_WEB');
  const users = useCall('UserService/ListUsers', {}).data?.users ?? [];
  const owners = [values.owner, ...users.filter(({ role }) => role === 'USER_ROLE_PIN').map((user) => user.name)].filter(Boolean);

  async function save() {
    const [before, hosts] = [toLines(original.hosts), toLines(values.hosts.toLowerCase())];
    const { owner, keep, ipns, assetFallback, follow, style } = site ? changes : values;
    const settings = { owner, keep: keep ? Number(keep) : undefined, ipns, assetFallback, follow: follow?.trim(), style };
    if (!site) return route(links.site((await call('SiteService/CreateSite', { ...settings, name: values.name.trim(), hosts })).id));
    if (Object.keys(changes).length === 0) return;
    const addHosts = hosts.filter((host) => !before.includes(host));
    const removeHosts = before.filter((host) => !hosts.includes(host));
    notifyWarnings((await call('SiteService/UpdateSite', { ...settings, name: site.id, addHosts, removeHosts })).warnings);
  }

  return (
    <FormDialog title={site ? words.editTitle(site.name) : words.create} attempt={text.attempts.save} confirm={text.save} action={save}>
      {!site && <TextField required label={text.columns.name} hint={words.nameHint} {...bind('name')} />}
      <LinesField label={words.hosts} hint={words.hostsHint} {...bind('hosts')} />
      <Select
        label={words.owner}
        hint={words.ownerHint}
        options={Object.fromEntries([['', text.none], ...owners.map((user) => [user, user])])}
        {...bind('owner')}
      />
      <Select
        label={words.style}
        hint={words.styleHint}
        options={words.styles}
        value={style}
        onChange={(value) => update({ style: value as Style })}
      />
      <NumberField required min={1} label={words.keep} {...bind('keep')} />
      {site && Number(changes.keep) >= 1 && <DroppedVersions site={site} keep={Number(changes.keep)} />}
      <Checkbox label={words.assetFallback} {...bind('assetFallback')} />
      <Checkbox label={words.wantsIpns} {...bind('ipns')} />
      <TextField label={words.follows} hint={words.followHint} {...bind('follow')} />
    </FormDialog>
  );
}
