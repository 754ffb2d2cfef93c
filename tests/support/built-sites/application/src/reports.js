export async function describe(user) {
  const counts = await (await fetch('/counts.json')).json();
  const year = new URLSearchParams(location.search).get('year');
  return `${counts[year]} reports of ${user}`;
}
