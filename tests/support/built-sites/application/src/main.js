import './style.css';

async function show() {
  const user = location.pathname.match(/^\/users\/([^/]+)\/reports$/)?.[1];
  document.querySelector('h1').textContent = user ? await (await import('./reports.js')).describe(user) : 'Home';
}

document.querySelector('nav').addEventListener('click', (event) => {
  event.preventDefault();
  history.pushState(null, '', event.target.href);
  show();
});
addEventListener('popstate', show);
show();
