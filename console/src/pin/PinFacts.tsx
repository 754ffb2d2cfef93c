import type { Pin } from '../api/schema';
import { bytes, list } from '../format';
import { links } from '../links';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { Card, Fact } from '../ui/layout';
import { UserText } from '../ui/UserText';
import { Absent, PinLink, Tags, Time } from '../ui/values';

export function PinFacts({ pin }: { pin: Pin }) {
  const own = pin.ownOptions;
  const size = Number(pin.status?.sizeBytes);
  const owner = list(pin.owners) || pin.author;
  const metadata = Object.entries(pin.metadata);
  const kind = text.pin.kinds[pin.type] ?? (pin.maxDepth === 0 && text.pin.direct);
  const none = <Absent>{text.none}</Absent>;
  return (
    <Card
      title={text.columns.details}
      actions={
        <a class="button" href={links.activity({ cid: pin.cid })}>
          {text.pin.history}
        </a>
      }
    >
      <dl class="facts">
        <Fact title={text.columns.cid}>
          <Copyable value={pin.cid} name={text.columns.cid} />
        </Fact>
        <Fact title={text.columns.size}>{size > 0 ? bytes(size) : <Absent>{text.unknown}</Absent>}</Fact>
        <Fact title={text.pin.owner}>{owner ? <UserText>{owner}</UserText> : none}</Fact>
        <Fact title={text.pin.wanted}>{text.options.range(pin.minCopies, pin.maxCopies)}</Fact>
        <Fact title={text.columns.added}>
          <Time value={pin.createTime} />
        </Fact>
        <Fact title={text.columns.expires}>
          <Time value={pin.expireTime} absent={text.never} />
        </Fact>
        {own && <Fact title={text.pin.ownCopies}>{text.options.range(own.minCopies, own.maxCopies)}</Fact>}
        {own && (
          <Fact title={text.pin.ownExpiry}>
            <Time value={own.expireTime} absent={text.never} />
          </Fact>
        )}
        <Fact title={text.columns.metadata}>{metadata.length > 0 ? <Tags entries={metadata} /> : none}</Fact>
        <Fact title={text.options.origins}>
          {pin.origins.length > 0
            ? pin.origins.map((origin) => (
                <p key={origin}>
                  <UserText>{origin}</UserText>
                </p>
              ))
            : none}
        </Fact>
        {kind && <Fact title={text.pin.kind}>{kind}</Fact>}
        {pin.reference && (
          <Fact title={text.pin.related}>
            <PinLink cid={pin.reference} />
          </Fact>
        )}
      </dl>
    </Card>
  );
}
