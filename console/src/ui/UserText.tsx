import { visible } from '../format';

/** Shows text that others wrote. It cannot change the direction of its surroundings. */
export const UserText = ({ children }: { children: string }) => <bdi>{visible(children)}</bdi>;

/** Tags a sentence whose inserted values are such text. */
export const rich = (parts: TemplateStringsArray, ...values: string[]) =>
  parts.flatMap((part, i) => [part, values[i] && <UserText>{values[i]}</UserText>]);

/** Tags a sentence whose inserted values are names of peers, users or pins. They are bold, because a name can be any word. */
export const named = (parts: TemplateStringsArray, ...values: string[]) =>
  parts.flatMap((part, i) => [
    part,
    values[i] && (
      <b>
        <UserText>{values[i]}</UserText>
      </b>
    ),
  ]);
