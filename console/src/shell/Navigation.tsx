import { computed } from '@preact/signals';
import { Activity, Globe, LayoutDashboard, Pin, Server, TriangleAlert, Users } from 'lucide';
import { useLocation } from 'preact-iso';
import { links } from '../links';
import logo from '../logo.svg';
import { connectionError, mayManage, overview, peers, role, seesCluster, settings } from '../state/cluster';
import { text } from '../text';
import { Icon } from '../ui/Icon';

export const sections = computed(() =>
  [
    seesCluster.value && { href: links.overview, title: text.overview.title, icon: LayoutDashboard },
    { href: links.pins(), title: text.pins.title, icon: Pin },
    seesCluster.value && { href: links.problems, title: text.problems.title, icon: TriangleAlert },
    seesCluster.value && { href: links.peers, title: text.peers.title, icon: Server },
    { href: links.activity(), title: text.activity.title, icon: Activity },
    mayManage.value && { href: links.users, title: text.users.title, icon: Users },
    { href: links.sites, title: text.sites.title, icon: Globe },
    role.value === 'read' && { href: links.usage, title: text.users.usage, icon: Users },
  ].filter((section) => section !== false),
);

export function Navigation() {
  const { path } = useLocation();
  const current = path === links.overview ? sections.value[0]?.href : path.split('/', 3).join('/');
  const problems = overview.value?.problems.length ?? 0;
  const release = settings.value?.release;
  const local = peers.value.find((peer) => peer.local);
  return (
    <nav class="navigation">
      <div class="brand">
        <img src={logo} alt="" />
        {text.product}
      </div>
      {sections.value.map(({ href, title, icon }) => (
        <a key={href} href={href} aria-current={href === current ? 'page' : undefined}>
          <Icon shape={icon} />
          {title}
          {href === links.problems && problems > 0 && (
            <span class={`count ${overview.value?.verdict === 'VERDICT_CRITICAL' ? 'bad' : 'warning'}`}>{problems}</span>
          )}
        </a>
      ))}
      <small>
        {!connectionError.value && <p>{text.connection.through(local?.name || location.host)}</p>}
        <p title={release}>{release?.split(' (')[0]}</p>
      </small>
    </nav>
  );
}
