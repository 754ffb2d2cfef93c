import { useLocation } from 'preact-iso';
import { toError } from '../api/ApiError';
import { call, type Input } from '../api/client';
import { callOnce } from '../api/lostAnswers';
import type { FolderStep, Pin } from '../api/schema';
import { findCid, links } from '../links';
import { mayPin, seesCluster, settings } from '../state/cluster';
import { text } from '../text';
import { currentDialog, queueDialog, whenDialogEnds } from '../ui/Dialog';
import { reportFailure } from '../work/work';
import { NameDialog } from './NameDialog';

/** A directory of one of the caller's folders, which is about to be changed. */
export interface Target {
  /** The name of the folder. */
  folder: string;
  /** The version that the user sees. */
  cid: string;
  directory: string;
  /** Lets the page follow the newest version, if the user is still on it. */
  follow?: () => void;
}

/** Calls a function with the target of a change. A pin whose name does not select it is given one first. */
export type Manager = (proceed: (target: Target) => void) => void;

/** Returns the owner of the caller's folders. Only users with the role pin have names of their own. */
export const ownName = () => (seesCluster.value ? '' : settings.value?.caller?.user);

export const change = (folder: string, steps: Input<FolderStep>[], message: string) =>
  callOnce('FolderService/ChangeFolder', { folder, steps, message });

/** Returns the condition that a directory still exists. A step would otherwise create it again after another user has moved it. */
export const requireDirectory = (path: string) => (path ? [{ path, directory: true }] : []);

/** Returns the reason why the caller cannot change the files of a pin, if there is one. */
export function findObstacle({ folder, editable, type }: Pin) {
  if (type !== 'PIN_TYPE_DATA') return text.folder.sharded;
  if (folder ? folder.owner !== ownName() : !editable) return text.folder.notOwn;
  return folder && !folder.newest ? text.folder.notNewest : undefined;
}

/** Returns the name by which a pin can be changed, if it has one. */
async function findName({ folder, name, cid }: Pin) {
  if (folder) return folder.name;
  if (!name.trim() || findCid(name)) return undefined;
  const history = await call('FolderService/ListFolderVersions', { folder: name, pageSize: 1 });
  return history.folder?.heads[0]?.cid === cid ? name : undefined;
}

/** Returns the way to change a directory of a pin, unless the caller cannot do that. */
export function useManager(pin: Pin, directory: string): Manager | undefined {
  const { url, path, query, route } = useLocation();
  if (!mayPin.value || findObstacle(pin)) return undefined;
  return (proceed) => {
    const isOnPage = () => location.pathname + location.search === url;
    function start(folder: string) {
      const follow = () => path !== links.folder() && isOnPage() && route(links.folder({ ...query, name: folder, owner: ownName() }), true);
      proceed({ folder, cid: pin.cid, directory, follow });
    }
    async function run() {
      let name = await findName(pin);
      // An earlier drop may be asking for the name.
      while (name === undefined && currentDialog.peek()) {
        await whenDialogEnds();
        name = await findName(await call('PinService/GetPin', { cid: pin.cid }));
      }
      if (name === undefined) await queueDialog(<NameDialog pin={pin} onNamed={start} />);
      else start(name);
    }
    run().catch((error) => reportFailure(text.folder.attempts.change, toError(error), run));
  };
}
