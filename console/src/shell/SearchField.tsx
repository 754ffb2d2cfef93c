import { Search } from 'lucide';
import { useLayoutEffect, useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { findPinPage, links } from '../links';
import { text } from '../text';
import { Icon } from '../ui/Icon';

export function SearchField() {
  const { url, path, query, route } = useLocation();
  const [value, setValue] = useState('');
  useLayoutEffect(() => setValue(query.query ?? ''), [url]);

  function search(event: Event) {
    event.preventDefault();
    route(findPinPage(value.trim()) ?? links.pins({ ...(path === links.pins() ? query : {}), query: value.trim() }));
  }

  return (
    <search>
      <form onSubmit={search}>
        <Icon shape={Search} />
        <input
          id="search"
          type="search"
          aria-label={text.search}
          placeholder={text.search}
          autocomplete="off"
          value={value}
          onInput={(event) => setValue(event.currentTarget.value)}
        />
      </form>
    </search>
  );
}
