/** All endpoints of the simulated Proxmox. A new file in endpoints/ needs a line in both lists. */

import { routes as acl } from './endpoints/acl.ts'
import { routes as acme } from './endpoints/acme.ts'
import { routes as aplinfo } from './endpoints/aplinfo.ts'
import { routes as backupJobs } from './endpoints/backup-jobs.ts'
import { routes as cephConfig } from './endpoints/ceph-config.ts'
import { routes as cephDaemons } from './endpoints/ceph-daemons.ts'
import { routes as cephOsds } from './endpoints/ceph-osds.ts'
import { routes as cephPools } from './endpoints/ceph-pools.ts'
import { routes as cephSafety } from './endpoints/ceph-safety.ts'
import { routes as cephStatus } from './endpoints/ceph-status.ts'
import { routes as cloudinit } from './endpoints/cloudinit.ts'
import { routes as cluster } from './endpoints/cluster.ts'
import { routes as corosync } from './endpoints/corosync.ts'
import { routes as disks } from './endpoints/disks.ts'
import { routes as folders } from './endpoints/folders.ts'
import { routes as guestAgent } from './endpoints/guest-agent.ts'
import { routes as guestConfig } from './endpoints/guest-config.ts'
import { routes as guestDelete } from './endpoints/guest-delete.ts'
import { routes as guestSnapshot } from './endpoints/guest-snapshot.ts'
import { routes as guestTemplate } from './endpoints/guest-template.ts'
import { routes as haGroups } from './endpoints/ha-groups.ts'
import { routes as haRead } from './endpoints/ha-read.ts'
import { routes as haResources } from './endpoints/ha-resources.ts'
import { routes as haRules } from './endpoints/ha-rules.ts'
import { routes as hardware } from './endpoints/hardware.ts'
import { routes as lxc } from './endpoints/lxc.ts'
import { routes as lxcClone } from './endpoints/lxc-clone.ts'
import { routes as lxcConfig } from './endpoints/lxc-config.ts'
import { routes as lxcCreate } from './endpoints/lxc-create.ts'
import { routes as lxcMigration } from './endpoints/lxc-migration.ts'
import { routes as lxcPower } from './endpoints/lxc-power.ts'
import { routes as network } from './endpoints/network.ts'
import { routes as node } from './endpoints/node.ts'
import { routes as nodeGuests } from './endpoints/node-guests.ts'
import { routes as nodeTasks } from './endpoints/node-tasks.ts'
import { routes as notifications } from './endpoints/notifications.ts'
import { routes as pools } from './endpoints/pools.ts'
import { routes as qemuClone } from './endpoints/qemu-clone.ts'
import { routes as qemuConfig } from './endpoints/qemu-config.ts'
import { routes as qemuConsole } from './endpoints/qemu-console.ts'
import { routes as qemuCreate } from './endpoints/qemu-create.ts'
import { routes as qemuDisks } from './endpoints/qemu-disks.ts'
import { routes as qemuList } from './endpoints/qemu-list.ts'
import { routes as qemuMigrate } from './endpoints/qemu-migrate.ts'
import { routes as qemuPower } from './endpoints/qemu-power.ts'
import { routes as realmSync } from './endpoints/realm-sync.ts'
import { routes as realms } from './endpoints/realms.ts'
import { routes as resources } from './endpoints/resources.ts'
import { routes as rrd } from './endpoints/rrd.ts'
import { routes as services } from './endpoints/services.ts'
import { routes as storageConfig } from './endpoints/storage-config.ts'
import { routes as storageContent } from './endpoints/storage-content.ts'
import { routes as storageDownload } from './endpoints/storage-download.ts'
import { routes as storagePrune } from './endpoints/storage-prune.ts'
import { routes as storageScan } from './endpoints/storage-scan.ts'
import { routes as storageStatus } from './endpoints/storage-status.ts'
import { routes as ticket } from './endpoints/ticket.ts'
import { routes as users } from './endpoints/users.ts'
import { routes as vzdump } from './endpoints/vzdump.ts'
import type { Routes } from './router.ts'

const FAMILIES: Routes[] = [
  ...[acl, realms, realmSync, ticket, users, pools],
  ...[cephConfig, cephDaemons, cephOsds, cephPools, cephSafety, cephStatus, disks],
  ...[cluster, corosync, haGroups, haRead, haResources, haRules, notifications, resources],
  ...[acme, folders, hardware, network, node, nodeGuests, nodeTasks, rrd, services],
  ...[
    aplinfo,
    backupJobs,
    cloudinit,
    guestAgent,
    guestConfig,
    guestDelete,
    guestSnapshot,
    guestTemplate,
    lxc,
    lxcClone,
    lxcConfig,
    lxcCreate,
    lxcMigration,
    lxcPower,
    vzdump,
  ],
  ...[qemuClone, qemuConfig, qemuConsole, qemuCreate, qemuDisks, qemuList, qemuMigrate, qemuPower],
  ...[storageConfig, storageContent, storageDownload, storagePrune, storageScan, storageStatus],
]

/** By method and path, as the schema writes them. Throws if two files answer the same call. */
export function allRoutes(): Routes {
  const entries = FAMILIES.flatMap((family) => Object.entries(family))
  const routes = Object.fromEntries(entries)
  if (Object.keys(routes).length < entries.length) throw new Error('two handlers for one endpoint')
  return routes
}
