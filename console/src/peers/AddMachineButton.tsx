import { Plus } from 'lucide';
import { mayManage } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { InfoDialog, openDialog } from '../ui/Dialog';

// The invite holds the cluster's secret, which no API reveals, so the console can only name the command.
const AddMachineDialog = () => (
  <InfoDialog title={text.addMachine.title}>
    <ol class="steps">
      <li>
        <div class="field">
          {text.addMachine.invite}
          <Copyable name={text.command} value="ipfs-cluster-service invite" />
        </div>
      </li>
      <li>{text.addMachine.join}</li>
      <li>{text.addMachine.copies}</li>
      <li>{text.addMachine.rebalance}</li>
    </ol>
  </InfoDialog>
);

export const AddMachineButton = () =>
  mayManage.value ? (
    <Button icon={Plus} onClick={() => openDialog(<AddMachineDialog />)}>
      {text.addMachine.title}
    </Button>
  ) : null;
