export default {
  title: 'Manual',
  cleanUrls: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  themeConfig: { search: { provider: 'local' } },
};
