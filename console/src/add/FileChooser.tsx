import { Files, Upload, X } from 'lucide';
import { useRef } from 'preact/hooks';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Checkbox } from '../ui/fields';
import { Icon } from '../ui/Icon';
import { UserText } from '../ui/UserText';
import {
  choose,
  chosenEntries,
  type Entry,
  entriesToSend,
  fromFiles,
  hasSeveral,
  includesHidden,
  isHidden,
  isWrapped,
  suggestName,
  totalBytes,
} from './files';

interface ChooseProps {
  isFolder?: boolean;
  label?: string;
  onChoose: (entries: Entry[]) => void;
}

export function ChooseButton({ isFolder = false, label, onChoose }: ChooseProps) {
  const input = useRef<HTMLInputElement>(null);
  function take({ currentTarget }: { currentTarget: HTMLInputElement }) {
    onChoose(fromFiles(currentTarget.files ?? []));
    currentTarget.value = '';
  }
  return (
    <>
      <Button onClick={() => input.current?.click()}>{label ?? (isFolder ? text.add.chooseFolder : text.add.chooseFiles)}</Button>
      <input ref={input} type="file" hidden multiple onChange={take} {...{ webkitdirectory: isFolder }} />
    </>
  );
}

export function FileChooser() {
  const entries = entriesToSend.value;
  const hidden = chosenEntries.value.filter(isHidden).length;
  return (
    <div class="empty drop-zone">
      <Icon shape={entries.length > 0 ? Files : Upload} />
      <p>
        {entries.length > 0 ? (
          <>
            <b>
              <UserText>{suggestName(entries)}</UserText>
            </b>
            <br />
            {text.add.chosen(entries.filter(({ file }) => file).length, totalBytes(entries))}
          </>
        ) : (
          text.add.drop
        )}
      </p>
      {hasSeveral.value && (
        <Checkbox
          label={text.add.wrap}
          value={isWrapped.value}
          onChange={(isOn) => {
            isWrapped.value = isOn;
          }}
        />
      )}
      {hidden > 0 && (
        <Checkbox
          label={text.add.hidden(hidden)}
          value={includesHidden.value}
          onChange={(isOn) => {
            includesHidden.value = isOn;
          }}
        />
      )}
      <div class="row">
        <ChooseButton onChoose={choose} />
        <ChooseButton isFolder onChoose={choose} />
        {entries.length > 0 && (
          <Button
            kind="quiet"
            icon={X}
            onClick={() => {
              chosenEntries.value = [];
            }}
          >
            {text.add.clear}
          </Button>
        )}
      </div>
    </div>
  );
}
