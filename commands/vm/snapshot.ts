/**
 * The `vm snapshot` command, which takes a snapshot of one guest, or of every guest in a selection such as `tag:lab`.
 * workers/guests/snapshot-create.ts takes it, and for a selection guest-bulk.ts runs that worker for each guest.
 *
 * Proxmox can only take a snapshot if the storage and format of every disk support it. For a single guest we check that
 * first, and explain the reason if not. Only a running VM can include its memory. `keep:7d` sets an expiry date, when
 * Quorum asks whether to delete the snapshot.
 */

import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { lifetimeField } from '../../src/cluster/guests/expiry/expiry.ts'
import { type GuestFacts, guestCliName } from '../../src/cluster/guests/guest.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import {
  bulkCommandDefaults,
  planBulkJob,
  selectGuests,
  selectionArgs,
  singleGuest,
} from '../../src/cluster/guests/selection.ts'
import { explainNoSnapshots } from '../../src/cluster/guests/snapshots/snapshot-advice.ts'
import { readGuestSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { defineCommand, type PlanContext } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { toWallClock } from '../../src/core/values/wall-clock.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import snapshotCreate from '../../workers/guests/snapshot-create.ts'
import { examples, phrases, text } from './snapshot.text.ts'

type Context = PlanContext<unknown, typeof text.en>

/** Returns a default name such as `snap-20261224-183005`, using the user's time zone. */
function suggestName(atMs: number, tz: string): string {
  const time = new Date(toWallClock(atMs, tz)).toISOString().slice(0, 19)
  return `snap-${time.replace(/[-:]/g, '').replace('T', '-')}`
}

export default defineCommand({
  ...bulkCommandDefaults,
  workers: [snapshotCreate, guestBulk],
  args: z.object({
    ...selectionArgs,
    name: arg.snapshot(),
    memory: arg.boolean().prefault('false'),
    keep: arg.lifetime().optional(),
    description: arg.text({ longest: 255 }).optional(),
  }),
  positionals: ['guest', 'name'],
  mainArguments: ['description', 'memory', 'keep'],
  text,
  phrases,
  examples,
  toExactArguments: (values) => ({ values, defaults: ({ atMs, tz }) => ({ name: suggestName(atMs, tz) }) }),
  async plan(context) {
    const { args, translate, strings } = context
    const { name: snapshot, keep: lifetime, description } = args
    const options = { snapshot, lifetime, description, withMemory: args.memory }
    const values = { snapshot }

    const describeOptions = ({ withMemory }: { withMemory: boolean }) => [
      { name: translate('withMemory'), value: withMemory ? strings.common.yes : strings.common.no },
      ...lifetimeField(lifetime, strings),
    ]
    const shell = (guest: Guest) => {
      const memoryOption = args.memory && guest.kind === 'qemu' ? ' --vmstate 1' : ''
      return `${guestCliName(guest)} snapshot ${guest.vmid} ${snapshot}${memoryOption}`
    }

    // Without a single guest, the user typed a filter, so plan one job for all matching guests.
    const typedGuest = singleGuest(args)
    if (typedGuest === undefined) {
      return planBulkJob(context, await selectGuests(context), guestBulk, {
        worker: 'snapshot-create',
        options,
        values,
        fields: describeOptions(options),
        shell,
      })
    }

    const facts = await readUnlockedGuest(context, typedGuest)
    await refuseImpossibleSnapshot(context, facts, options)

    const { guest, config, state } = facts
    const withMemory = args.memory && guest.kind === 'qemu' && state.status !== 'stopped'
    const storages = [...new Set(parseConfig(config).disks.map(({ storage }) => storage))].join(', ')
    return planGuestJob(context, facts, snapshotCreate.job({ ...toGuestId(guest), ...options, withMemory }), {
      values,
      fields: [
        ...optionalField(strings.labels.storage, storages && translate('able', { storages })),
        ...describeOptions({ withMemory }),
      ],
      shell: shell(guest),
    })
  },
})

async function refuseImpossibleSnapshot(
  { proxmox, signal, userError }: Context,
  facts: GuestFacts,
  { snapshot, withMemory }: { snapshot: string; withMemory: boolean },
): Promise<void> {
  const { guest } = facts
  if (guest.template) throw userError('template-snapshot', { vmid: guest.vmid })

  const [isSupported, existing] = await Promise.all([
    proxmox.canSnapshot(guest, { signal }),
    readGuestSnapshot(proxmox, guest, snapshot),
  ])
  if (existing) {
    // In a pasted block of commands, an existing snapshot may count as success, but not if it is missing the requested
    // memory.
    const differsIn = withMemory && !existing.hasMemory ? ['memory'] : []
    const found = { differsIn, isOldCopy: true, madeAtMs: existing.takenAt * 1000 }
    throw new UserError('snapshot-exists', { snapshot, vmid: guest.vmid }).withAlreadyDone(found)
  }
  if (!isSupported) throw explainNoSnapshots(facts, (await proxmox.capabilities()).version)
}
