/**
 * The `storage update` command, which changes a storage's settings and shows each value before and after.
 *
 * We reject a change that takes away something a guest needs. Restricting the nodes or turning off `shared` can stop HA
 * from recovering guests, so we warn about both. Turning `shared` on doesn't share anything: Proxmox just assumes that
 * all nodes see the same data, and migrates guests without copying their disks.
 *
 * workers/storage/storage-update.ts receives the digest (hash) of the storage configuration, and changes nothing if
 * someone has edited it in the meantime.
 */
import { z } from 'zod'
import type { WithStrings } from '../../src/cluster/guests/guest-command.ts'
import { readHa } from '../../src/cluster/guests/ha-state.ts'
import { warnOfGroupsOnArray } from '../../src/cluster/guests/lun-users.ts'
import { refuseUsedStorage } from '../../src/cluster/guests/storage-users.ts'
import { describeRisk, readStorageRisks } from '../../src/cluster/ha/storage-risks.ts'
import { warnOfBackupJobs } from '../../src/cluster/storage/backup-job-warnings.ts'
import { findStorage } from '../../src/cluster/storage/find-storage.ts'
import { type ChangedSettings, changedSettings } from '../../src/cluster/storage/storage-compare.ts'
import { sharingSupport } from '../../src/cluster/storage/storage-features.ts'
import { parseSettings } from '../../src/cluster/storage/storage-params.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import type { StorageConfig } from '../../src/proxmox/port.ts'
import storageUpdate from '../../workers/storage/storage-update.ts'
import { examples, text } from './update.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['storage:{storage}'], uses: ['guest:*'] },
  permissions: [readPermissions.storages, readPermissions.guests, readPermissions.nodes, readPermissions.cluster],
  workers: [storageUpdate],
  args: z.object({
    storage: arg.storage(),
    content: arg.text().optional(),
    nodes: arg.text().optional(),
    shared: arg.boolean().optional(),
    disabled: arg.boolean().optional(),
  }),
  positionals: ['storage'],
  mainArguments: ['content', 'nodes', 'disabled'],
  text,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, caller, signal, userError } = context
    const [sections, snapshot] = await Promise.all([proxmox.storageConfig({ signal }), readHa(proxmox, signal)])
    const current = findStorage(sections, args.storage, cluster)
    const { storage, type } = current

    const { shared, disabled } = args
    const wanted = { ...parseSettings(args, snapshot.nodes, cluster), shared, disabled }
    if (Object.values(wanted).every((value) => value === undefined)) throw userError('nothing-given', { storage })
    if (shared !== undefined && sharingSupport(type) !== 'possible') throw userError('shared-by-type', { type })

    const changed = changedSettings(current, wanted)
    if (Object.keys(changed).length === 0) return answer({ title: translate('same', { storage }), state: 'ok' })
    await refuseUsedStorage(proxmox, storage, { changes: changed, signal })

    const warnings = await warnOfBackupJobs(proxmox, current, changed, { language: caller.language, signal })
    if (changed.shared === true) warnings.push(translate('sharedOnly'))
    if (changed.shared === false) warnings.push(translate('sharedNoMore'))

    // `changed.nodes` is a list if the storage is being restricted to certain nodes, and `null` for all nodes.
    const mayRemoveFromNodes = changed.disabled === true || Array.isArray(changed.nodes)
    if (mayRemoveFromNodes)
      warnings.push(...(await warnOfGroupsOnArray(proxmox, storage, { sections, strings, signal })))

    const mayRestrictHa = Array.isArray(changed.nodes) || changed.shared === false
    if (mayRestrictHa) {
      const updated = { ...current, shared: changed.shared ?? current.shared }
      if (changed.nodes) updated.nodes = changed.nodes
      for (const risk of await readStorageRisks(proxmox, snapshot, updated, signal)) {
        // Only report HA guests whose disks would be missing on some nodes (`limited`) or no longer shared (`local`).
        if (risk.code === 'limited' || risk.code === 'local') warnings.push(describeRisk(risk, strings))
      }
    }

    const changes = describeChanges(context, current, changed)
    const node = pickClockNode(snapshot)
    return planJob(storageUpdate.job({ storage, set: changed, digest: current.digest, node }), {
      title: translate('title', { storage, type }),
      node,
      fields: changes.map(({ name, before, after }) => ({ name, value: `${before} → ${after}` })),
      warnings,
      explain: {
        shell: [`pvesm set ${storage} ${changes.map(({ option }) => option).join(' ')}`],
        clicks: [
          translate('clickMenu', { storage }),
          translate('clickSet', { fields: changes.map(({ name, after }) => `${name} ${after}`).join('; ') }),
        ],
      },
      state: current,
    })
  },
})

interface DescribedChange {
  name: string
  before: string
  after: string
  /** The option of `pvesm set` that makes the change. */
  option: string
}

function describeChanges(
  { translate, strings }: WithStrings<'all'>,
  current: StorageConfig,
  { content, nodes, shared, disabled }: ChangedSettings,
): DescribedChange[] {
  const { yes, no } = strings.common
  const describeSwitch = (isOn: boolean) => (isOn ? yes : no)
  const describeList = (names: readonly string[] | null | undefined) => names?.join(', ') || translate('all', {})

  const changes: DescribedChange[] = []
  if (content !== undefined) {
    const option = `--content ${content.join(',')}`
    changes.push({ name: 'content', before: describeList(current.content), after: describeList(content), option })
  }
  if (nodes !== undefined) {
    const option = nodes === null ? '--delete nodes' : `--nodes ${nodes.join(',')}`
    changes.push({ name: 'nodes', before: describeList(current.nodes), after: describeList(nodes), option })
  }
  if (shared !== undefined) {
    const option = `--shared ${Number(shared)}`
    changes.push({ name: 'shared', before: describeSwitch(current.shared), after: describeSwitch(shared), option })
  }
  if (disabled !== undefined) {
    const option = `--disable ${Number(disabled)}`
    changes.push({ name: 'disable', before: describeSwitch(current.disabled), after: describeSwitch(disabled), option })
  }
  return changes
}
