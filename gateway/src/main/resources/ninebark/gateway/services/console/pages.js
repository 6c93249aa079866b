// The pages of the console, in the order of the navigation.
//
// To add one: write a module whose default export is a component, list its file in ConsoleFiles.java, and add a line here.
// The component gets {path, query, session}: the rest of the address after the page's id, and who is logged in.

export const pages = [
  {id: 'overview', name: 'Overview', hasHeadline: true, right: ['ninebark:GetStatus'], load: () => import('./overview.js')},
  {id: 'buckets', name: 'Buckets', load: () => import('./buckets.js')},
  {id: 'lifecycle', name: 'Lifecycle', right: ['s3:ListAllMyBuckets'], load: () => import('./lifecycle.js')},
  {id: 'replication', name: 'Replication', right: ['ninebark:GetStatus'], load: () => import('./replication.js')},
  {id: 'backup', name: 'Backup', right: ['ninebark:GetStatus'], load: () => import('./backup.js')},
  {id: 'access', name: 'Access', right: ['iam:ListUsers'], load: () => import('./access.js')},
  {id: 'cluster', name: 'Disks', hasHeadline: true, right: ['ninebark:GetStatus'], load: () => import('./cluster.js')},
  {id: 'alerts', name: 'Alerts', right: ['ninebark:GetStatus'], load: () => import('./alerts.js')},
];
