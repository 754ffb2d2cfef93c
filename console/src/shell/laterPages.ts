// The pages that the first view does not need. They are one script, so that all are there if the peer stops answering.
export { ActivityPage } from '../activity/ActivityPage';
export { AddPage } from '../add/AddPage';
export { FolderPage } from '../folder/FolderPage';
export { PeerPage } from '../peers/PeerPage';
export { PeersPage } from '../peers/PeersPage';
export { PinPage } from '../pin/PinPage';
export { FoundFiles } from '../pins/FoundFiles';
export { ProblemsPage } from '../problems/ProblemsPage';
export { RemovedPinsPage } from '../removed/RemovedPinsPage';
export { SitePage } from '../sites/SitePage';
export { SitesPage } from '../sites/SitesPage';
export { OwnKeysPage } from '../users/OwnKeysPage';
export { UsagePage } from '../users/UsagePage';
export { UsersPage } from '../users/UsersPage';
