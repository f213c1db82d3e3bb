/**
 * The `vm rollback` command, which rolls a guest back to a snapshot. Everything that the guest has written since is
 * permanently lost, so this needs an approval. workers/guests/snapshot-rollback.ts does the rollback.
 *
 * Proxmox reverts the configuration along with the disks, so we list the settings that will change. If the snapshot
 * includes the memory, the VM resumes automatically. Otherwise the guest ends up stopped, and on Proxmox VE 8 or later
 * we by default start it again if it was running.
 */

import { z } from 'zod'
import { ChosenDay } from '../../src/cluster/guests/chosen-day.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { listNewAddresses, withStartGuard } from '../../src/cluster/guests/guards/start-guard.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { findSnapshot, findSnapshotOfDay } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { defineCommand } from '../../src/core/command.ts'
import { optionalField } from '../../src/core/message.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import snapshotRollback from '../../workers/guests/snapshot-rollback.ts'
import { examples, phrases, text } from './rollback.text.ts'

/**
 * The configuration keys that we don't list as reverted, because they describe the snapshot itself, or because a
 * rollback keeps or regenerates them.
 */
const ignoredKeys = /^(?:digest|description|parent|snaptime|vmstate|vmgenid|running.*|unused\d+)$/

const Args = z.object({
  guest: arg.guest(),
  name: arg.snapshot().optional(),
  start: arg.boolean().optional(),
  day: arg.day().optional(),
})

export default defineCommand({
  ...guestCommandDefaults,
  risk: 'destroys',
  workers: [snapshotRollback],
  args: Args,
  positionals: ['guest', 'name'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, translate, caller, signal } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, state, tool } = facts

    const snapshots = await proxmox.snapshots(guest, { signal })
    // With `day:yesterday`, choose among that day's snapshots. Without a name or a day, use the one that the guest is
    // currently based on.
    const day = ChosenDay.read(context)
    const chosen = day
      ? findSnapshotOfDay(snapshots, args.name, guest.vmid, day)
      : findSnapshot(snapshots, args.name, guest.vmid)
    const { name: snapshot, takenAt, hasMemory } = chosen
    const [snapshotConfig, nowSeconds, { version }] = await Promise.all([
      proxmox.snapshotConfig(guest, snapshot, { signal }),
      proxmox.nodeTime(guest.node, { signal }),
      proxmox.capabilities(),
    ])

    const revertedKeys = Object.keys({ ...config, ...snapshotConfig }).filter(
      (key) => !ignoredKeys.test(key) && config[key] !== snapshotConfig[key],
    )

    // Proxmox VE 7.2 has no `start` parameter. In that case the job's chat message offers a button instead.
    const canStart = !hasMemory && version.major >= 8
    const start = canStart && (args.start ?? state.status !== 'stopped')
    const stateAfterwards = start ? 'boots' : 'stays'

    const lost = translate('since', {
      time: timestampMarkup(takenAt * 1000, caller),
      age: formatDuration(nowSeconds - takenAt),
    })
    const rollback = planGuestJob(context, facts, snapshotRollback.job({ ...toGuestId(guest), snapshot, start }), {
      values: { snapshot },
      defaults: { name: snapshot },
      fields: [
        { name: translate('lost'), value: lost },
        ...optionalField(translate('settings'), revertedKeys.sort().join(', ')),
      ],
      warnings: [translate(hasMemory ? 'resumes' : stateAfterwards)],
      shell: `${tool} rollback ${guest.vmid} ${snapshot}${start ? ' --start 1' : ''}`,
    })

    const plan = await withEraseGuard(context, facts, parseConfig(snapshotConfig).disks, rollback)
    if (!start && !hasMemory) return plan
    // The guest comes up with the snapshot's addresses. Those that it is running on now are no new conflict.
    const addresses = listNewAddresses(state.status === 'stopped' ? {} : config, snapshotConfig)
    return withStartGuard(context, facts, [{ guest, addresses }], plan)
  },
})
