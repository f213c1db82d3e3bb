/**
 * The `storage remove` command, which removes a storage from the cluster's configuration and keeps its data.
 *
 * We reject the command if a guest uses the storage, or if another storage is built on it. For example, an LVM storage
 * can sit on a LUN (disk) of an iSCSI storage, which Proxmox calls its base. workers/storage/storage-remove.ts checks
 * again that the storage is unchanged and unused.
 */
import { z } from 'zod'
import { warnOfGroupsOnArray } from '../../src/cluster/guests/lun-users.ts'
import { refuseUsedStorage } from '../../src/cluster/guests/storage-users.ts'
import { warnOfBackupJobs } from '../../src/cluster/storage/backup-job-warnings.ts'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { isOnLunOf } from '../../src/cluster/storage/lun.ts'
import { defineCommand, findItemToDelete, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import storageRemove from '../../workers/storage/storage-remove.ts'
import { examples, phrases, text } from './remove.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['storage:{storage}'], uses: ['guest:*'] },
  permissions: [readPermissions.storages, readPermissions.guests, readPermissions.nodes],
  workers: [storageRemove],
  args: z.object({ storage: arg.storage() }),
  positionals: ['storage'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, strings, caller, signal, userError }) {
    const [sections, { nodes }] = await Promise.all([proxmox.storageConfig({ signal }), proxmox.resources({ signal })])
    const section = await findItemToDelete({ caller }, ['no-storage'], () =>
      findStorage(sections, args.storage, cluster),
    )
    const { storage: id, type, options } = section

    const dependent = sections.find((other) => isOnLunOf(id, other))
    if (dependent) throw userError('is-base', { storage: id, used: dependent.storage })
    await refuseUsedStorage(proxmox, id, { signal })
    // Warn about backup jobs that use this storage, and about LVM storages that may sit on it without declaring a base.
    const jobWarnings = await warnOfBackupJobs(
      proxmox,
      section,
      { disabled: true },
      { language: caller.language, signal },
    )
    const groupWarnings = await warnOfGroupsOnArray(proxmox, id, { sections, strings, signal })

    // Record the current settings, by which the job recognizes this storage.
    const content = section.content.join(',')
    const params: Record<string, string | boolean> = { ...options, content }
    if (section.nodes) params.nodes = section.nodes.join(',')
    params.shared = section.shared

    return planJob(storageRemove.job({ id, type, params }), {
      title: translate('title', { storage: id }),
      node: pickClockNode({ nodes }),
      fields: Object.entries({ type, content, ...options }).map(([name, value]) => ({ name, value })),
      warnings: [...groupWarnings, ...jobWarnings, translate('stays')],
      explain: { shell: [`pvesm remove ${id}`], clicks: [translate('clickMenu', { storage: id })] },
      // If these settings change before the job starts, the user must confirm again.
      state: params,
    })
  },
})
