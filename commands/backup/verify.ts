/**
 * The `backup verify` command, which tests a backup by booting a temporary copy that has no network. The original guest
 * isn't touched.
 *
 * The worker, workers/backups/backup-verify.ts, restores the copy, boots it, waits for its guest agent and deletes it
 * again. The copy runs alongside the original, so its node needs enough free memory and disk space.
 *
 * Only root@pam can restore a backup that has bind mounts or host devices. Such a copy isn't started, because it would
 * use the same directories and devices as the original.
 */
import { z } from 'zod'
import { lxcLinesKey, restoreLine } from '../../src/cluster/backups/restore.ts'
import {
  planRestore,
  restoreArgs,
  restoreByToken,
  restoreCompletely,
  storageField,
} from '../../src/cluster/backups/restore-plan.ts'
import { ChosenDay } from '../../src/cluster/guests/chosen-day.ts'
import { guestCliName } from '../../src/cluster/guests/guest.ts'
import { defineCommand, planJob, transientWarning, type Warning } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { createTestPayload } from '../../src/features/restore-tests/plan-test.ts'
import { requireRoom } from '../../src/features/restore-tests/room.ts'
import backupVerify from '../../workers/backups/backup-verify.ts'
import { examples, phrases, text } from './verify.text.ts'

const Args = z.object({
  ...restoreArgs,
  timeout: arg.seconds({ min: 5, max: 1800 }).prefault('300'),
  root: arg.boolean().prefault('true'),
  day: arg.day().optional(),
  anyway: arg.boolean().optional(),
})

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [backupVerify],
  args: Args,
  positionals: ['guest', 'backup'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, strings } = context
    // Choose the backup (the newest, or the newest of `day:`), and the node and storages for the copy.
    const plan = await planRestore(context, ChosenDay.read(context))
    const { title, fields, rootOnlyKeys } = plan

    // Raw `lxc.*` lines alone don't need root. Restoring with the API token drops them, so the copy is safe to start.
    const usesRoot = args.root && rootOnlyKeys.some((key) => key !== lxcLinesKey)
    const { order, warnings: restoreWarnings } = usesRoot
      ? restoreCompletely(plan, strings)
      : restoreByToken(plan, strings)
    const warnings: Warning[] = [...restoreWarnings]
    const notStarted = interpolate(strings.backups.notStarted, { keys: rootOnlyKeys.join(', ') })
    if (usesRoot) warnings.push(transientWarning(notStarted))
    if (args.anyway) warnings.push(translate('spaceIgnored'))

    const payload = createTestPayload(plan, order, { timeoutSeconds: args.timeout, isSpaceIgnored: args.anyway })
    await requireRoom(context.proxmox, order.node, payload.test, args.guest)

    const bootSteps = usesRoot ? [] : ['set VMID --delete net0', 'start VMID', 'stop VMID']
    const shellCommands = [...bootSteps, 'destroy VMID'].map((step) => `${guestCliName(order)} ${step}`)
    return planJob(backupVerify.job(payload), {
      title: translate('title', { guest: title }),
      running: translate('running', { guest: title }),
      node: order.node,
      defaults: plan.defaults,
      risk: args.anyway ? 'endangers' : undefined,
      fields: [...fields, ...storageField(order, plan, strings)],
      warnings: [...plan.warnings, ...warnings],
      explain: {
        shell: [restoreLine(payload, undefined, { unique: true }), ...shellCommands],
        clicks: [translate('click')],
      },
    })
  },
})
