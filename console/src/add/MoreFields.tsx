import { visible } from '../format';
import { mayManage, peerName, peers } from '../state/cluster';
import { text } from '../text';
import { Checkbox, LinesField, Select, TextField } from '../ui/fields';
import type { DraftProps } from './draft';

export function MoreFields({ draft, onChange, hasFiles }: DraftProps & { hasFiles: boolean }) {
  const words = text.options;
  const prefer = (id: string, isOn: boolean) =>
    onChange({ preferredPeers: isOn ? [...draft.preferredPeers, id] : draft.preferredPeers.filter((other) => other !== id) });
  return (
    <details>
      <summary>{words.more}</summary>
      <div class="stack">
        {mayManage.value && (
          <fieldset class="row">
            <legend>{words.preferred}</legend>
            {peers.value.map(({ id }) => (
              <Checkbox
                key={id}
                label={visible(peerName(id))}
                value={draft.preferredPeers.includes(id)}
                onChange={(isOn) => prefer(id, isOn)}
              />
            ))}
          </fieldset>
        )}
        {mayManage.value && (
          <div class="fields">
            <TextField label={words.only} hint={words.onlyHint} value={draft.only} onChange={(only) => onChange({ only })} />
            <TextField label={words.onePer} hint={words.onePerHint} value={draft.onePer} onChange={(onePer) => onChange({ onePer })} />
          </div>
        )}
        {hasFiles ? (
          <Select label={words.chunks} options={words.chunkers} value={draft.chunker} onChange={(chunker) => onChange({ chunker })} />
        ) : (
          <LinesField label={words.origins} hint={words.originsHint} value={draft.origins} onChange={(origins) => onChange({ origins })} />
        )}
      </div>
    </details>
  );
}
