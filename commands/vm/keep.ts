/**
 * The `vm keep` command, which sets or removes the expiry date of a guest or snapshot, as in `vm keep web1 for:3d`.
 *
 * Proxmox has no expiry dates, so workers/guests/guest-keep.ts stores the date as a line in the description of the
 * guest or snapshot. An expired guest is shut down but not deleted. For an expired snapshot, Quorum asks whether to
 * delete it.
 */
import { z } from 'zod'
import { lifetimeField, parseExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import {
  bulkCommandDefaults,
  planBulkJob,
  selectGuests,
  selectionArgs,
  singleGuest,
} from '../../src/cluster/guests/selection.ts'
import { findSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestKeep from '../../workers/guests/guest-keep.ts'
import { examples, phrases, text } from './keep.text.ts'

export default defineCommand({
  ...bulkCommandDefaults,
  workers: [guestKeep, guestBulk],
  args: z.object({ ...selectionArgs, snapshot: arg.snapshot().optional(), for: arg.lifetime().optional() }),
  positionals: ['guest', 'snapshot'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, translate, strings, signal } = context
    const { snapshot, for: lifetime } = args
    const options = { snapshot, lifetime }

    const values = { what: snapshot === undefined ? '' : translate('snapshotOf', { snapshot }) }
    const fields =
      lifetime === undefined
        ? [{ name: strings.guests.expires, value: translate('never') }]
        : lifetimeField(lifetime, strings)

    const snapshotPath = snapshot ? `/snapshot/${snapshot}` : ''
    const shell = ({ node, kind, vmid }: Guest) =>
      `pvesh set /nodes/${node}/${kind}/${vmid}${snapshotPath}/config --description TEXT`

    // A guest is shut down when it expires, so a new or earlier date needs a confirmation. For a selection of several
    // guests we don't compare the dates, and always ask.
    const setsGuestExpiry = snapshot === undefined && lifetime !== undefined

    const typedGuest = singleGuest(args)
    if (typedGuest === undefined) {
      return planBulkJob(context, await selectGuests(context), guestBulk, {
        worker: 'guest-keep',
        options,
        values,
        fields,
        warnings: setsGuestExpiry ? [translate('shutsDown')] : [],
        risk: setsGuestExpiry ? 'endangers' : undefined,
        shell,
      })
    }

    const facts = await readUnlockedGuest(context, typedGuest)
    const { guest, config } = facts
    // `findSnapshot` throws if the guest has no such snapshot.
    if (snapshot !== undefined) findSnapshot(await proxmox.snapshots(guest, { signal }), snapshot, guest.vmid)

    const nowSeconds = await proxmox.nodeTime(guest.node, { signal })
    const currentExpiry = parseExpiry(config.description) ?? Infinity
    const expiresEarlier = setsGuestExpiry && nowSeconds + lifetime < currentExpiry

    return planGuestJob(context, facts, guestKeep.job({ ...toGuestId(guest), ...options }), {
      values,
      fields,
      warnings: expiresEarlier ? [translate('shutsDown')] : [],
      risk: expiresEarlier ? 'endangers' : undefined,
      shell: shell(guest),
    })
  },
})
