import { mayManage } from '../state/cluster';
import { useTask } from '../state/useCall';
import type { Removal } from './removals';
import { checkRestores } from './restore';

/**
 * Gives each row the users to whom its restore returns the pin. The list names all who have removed the content lately, but the restore
 * of a CID undoes only its last removal.
 */
export function useRestoredOwners(rows: Removal[]) {
  const doubtful = rows.filter(({ pin, stillPinned }) => mayManage.value && !stillPinned && !pin.owner && pin.owners.length > 0);
  const key = doubtful.map(({ pin, removeTime }) => `${pin.cid} ${removeTime}`).join();
  const items = doubtful.map(({ pin: { cid } }) => ({ cid }));
  const { data } = useTask(key, items.length > 0 && ((signal) => checkRestores(items, signal)), 120_000);
  const findOwners = (cid: string) => data?.done.find((item) => item.cid === cid)?.result.owners ?? [];
  return rows.map((row) => (doubtful.includes(row) ? { ...row, pin: { ...row.pin, owners: findOwners(row.pin.cid) } } : row));
}
