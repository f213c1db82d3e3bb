/**
 * Collects all endpoints of the simulated Proxmox API. To add a file with routes, list it here under its topic, or
 * include its routes in those of a listed file.
 *
 * Each handler is keyed by its method and path in Proxmox's API schema, such as `GET /nodes/{node}/qemu`. The simulator
 * responds with 501 to a call that is in the schema but has no handler.
 */

import { routes as acl } from './endpoints/access/acl.ts'
import { routes as pools } from './endpoints/access/pools.ts'
import { routes as realmSync } from './endpoints/access/realm-sync.ts'
import { routes as realms } from './endpoints/access/realms.ts'
import { routes as ticket } from './endpoints/access/ticket.ts'
import { routes as users } from './endpoints/access/users.ts'
import { routes as backupJobs } from './endpoints/backups/backup-jobs.ts'
import { routes as vzdump } from './endpoints/backups/vzdump.ts'
import { routes as cephConfig } from './endpoints/ceph/ceph-config.ts'
import { routes as cephDaemons } from './endpoints/ceph/ceph-daemons.ts'
import { routes as cephOsds } from './endpoints/ceph/ceph-osds.ts'
import { routes as cephPools } from './endpoints/ceph/ceph-pools.ts'
import { routes as cephSafety } from './endpoints/ceph/ceph-safety.ts'
import { routes as cephStatus } from './endpoints/ceph/ceph-status.ts'
import { routes as cluster } from './endpoints/cluster.ts'
import { routes as corosync } from './endpoints/corosync.ts'
import { routes as cloudinit } from './endpoints/guests/cloudinit.ts'
import { routes as guestAgent } from './endpoints/guests/guest-agent.ts'
import { routes as guestConfig } from './endpoints/guests/guest-config.ts'
import { routes as guestDelete } from './endpoints/guests/guest-delete.ts'
import { routes as guestSnapshot } from './endpoints/guests/guest-snapshot.ts'
import { routes as guestTemplate } from './endpoints/guests/guest-template.ts'
import { routes as nodeGuests } from './endpoints/guests/node-guests.ts'
import { routes as haGroups } from './endpoints/ha/ha-groups.ts'
import { routes as haRead } from './endpoints/ha/ha-read.ts'
import { routes as haResources } from './endpoints/ha/ha-resources.ts'
import { routes as haRules } from './endpoints/ha/ha-rules.ts'
import { routes as lxc } from './endpoints/lxc/lxc.ts'
import { routes as lxcClone } from './endpoints/lxc/lxc-clone.ts'
import { routes as lxcConfig } from './endpoints/lxc/lxc-config.ts'
import { routes as lxcCreate } from './endpoints/lxc/lxc-create.ts'
import { routes as lxcMigration } from './endpoints/lxc/lxc-migration.ts'
import { routes as lxcPower } from './endpoints/lxc/lxc-power.ts'
import { routes as acme } from './endpoints/nodes/acme.ts'
import { routes as aplinfo } from './endpoints/nodes/aplinfo.ts'
import { routes as hardware } from './endpoints/nodes/hardware.ts'
import { routes as network } from './endpoints/nodes/network.ts'
import { routes as node } from './endpoints/nodes/node.ts'
import { routes as nodeTasks } from './endpoints/nodes/node-tasks.ts'
import { routes as rrd } from './endpoints/nodes/rrd.ts'
import { routes as services } from './endpoints/nodes/services.ts'
import { routes as notifications } from './endpoints/notifications.ts'
import { routes as qemuClone } from './endpoints/qemu/qemu-clone.ts'
import { routes as qemuConfig } from './endpoints/qemu/qemu-config.ts'
import { routes as qemuConsole } from './endpoints/qemu/qemu-console.ts'
import { routes as qemuCreate } from './endpoints/qemu/qemu-create.ts'
import { routes as qemuDisks } from './endpoints/qemu/qemu-disks.ts'
import { routes as qemuList } from './endpoints/qemu/qemu-list.ts'
import { routes as qemuMigrate } from './endpoints/qemu/qemu-migrate.ts'
import { routes as qemuPower } from './endpoints/qemu/qemu-power.ts'
import { routes as resources } from './endpoints/resources.ts'
import { routes as disks } from './endpoints/storage/disks.ts'
import { routes as folders } from './endpoints/storage/folders.ts'
import { routes as storageConfig } from './endpoints/storage/storage-config.ts'
import { routes as storageContent } from './endpoints/storage/storage-content.ts'
import { routes as storageDownload } from './endpoints/storage/storage-download.ts'
import { routes as storagePrune } from './endpoints/storage/storage-prune.ts'
import { routes as storageScan } from './endpoints/storage/storage-scan.ts'
import { routes as storageStatus } from './endpoints/storage/storage-status.ts'
import type { Routes } from './requests/router.ts'

const ROUTES_BY_TOPIC: Record<string, Routes[]> = {
  access: [acl, realms, realmSync, ticket, users, pools],
  backups: [backupJobs, vzdump],
  ceph: [cephConfig, cephDaemons, cephOsds, cephPools, cephSafety, cephStatus],
  cluster: [cluster, corosync, notifications, resources],
  guests: [cloudinit, guestAgent, guestConfig, guestDelete, guestSnapshot, guestTemplate, nodeGuests],
  ha: [haGroups, haRead, haResources, haRules],
  lxc: [lxc, lxcClone, lxcConfig, lxcCreate, lxcMigration, lxcPower],
  nodes: [acme, aplinfo, hardware, network, node, nodeTasks, rrd, services],
  qemu: [qemuClone, qemuConfig, qemuConsole, qemuCreate, qemuDisks, qemuList, qemuMigrate, qemuPower],
  storage: [disks, folders, storageConfig, storageContent, storageDownload, storagePrune, storageScan, storageStatus],
}

/** Returns all handlers, keyed by method and path. Throws if two files handle the same endpoint. */
export function allRoutes(): Routes {
  const routesByFile = Object.values(ROUTES_BY_TOPIC).flat()
  const entries = routesByFile.flatMap((fileRoutes) => Object.entries(fileRoutes))
  const routes = Object.fromEntries(entries)
  if (Object.keys(routes).length < entries.length) throw new Error('two handlers for one endpoint')
  return routes
}
