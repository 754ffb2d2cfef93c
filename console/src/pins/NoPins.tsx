import { Globe, Pin } from 'lucide';
import { links } from '../links';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { Empty } from '../ui/layout';

export const NoPins = () => (
  <Empty
    icon={Pin}
    actions={
      mayPin.value && (
        <a class="button primary" href={links.add()}>
          {text.add.title}
        </a>
      )
    }
  >
    {mayPin.value ? text.pins.noneInviting : text.pins.none}
  </Empty>
);

export const OnlySites = () => (
  <Empty
    icon={Globe}
    actions={
      <a class="button" href={links.sites}>
        {text.problems.showSites}
      </a>
    }
  >
    {text.pins.onlySites}
  </Empty>
);
