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
import { defineCommand, planJob } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { createTestPayload } from '../../src/features/restore-tests/plan-test.ts'
import { requireRoom, roomErrors } from '../../src/features/restore-tests/room.ts'
import backupVerify from '../../workers/backups/backup-verify.ts'

const Args = z.object({
  ...restoreArgs,
  timeout: arg.seconds({ min: 5, max: 1800 }).prefault('300'),
  root: arg.boolean().prefault('true'),
  day: arg.day().optional(),
  anyway: arg.boolean().optional(),
})

export default defineCommand({
  aliases: { es: ['verificar'] },
  role: 'operator',
  risk: 'changes',
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: Args,
  positionals: ['guest', 'backup'],
  text: {
    en: {
      summary: 'Test a backup: restore it without network, boot it, delete the copy',
      act: 'Test a backup',
      args: {
        guest: 'Name or VMID; for a deleted guest its VMID',
        backup: 'As in the list of backups. Default: the newest',
        node: 'Default: the node of the original',
        storage: 'For its disks. Default: that of the original',
        timeout: 'Seconds to wait for the guest agent',
        root: 'Use root@pam if the backup has bind mounts or devices',
        day: 'The newest backup of that day: yesterday, monday, 3d or 2026-12-24',
        anyway: 'true: restore it even if its disks at full size would not fit',
      },
      strings: {
        title: 'Verify the backup of {guest}',
        running: 'Verifying the backup of {guest}',
        spaceIgnored: 'Free space is not checked. If the copy fills its storage, the guests on it freeze.',
        click: 'Restore the backup with a new VMID, disconnect its network cards, start it, then stop and remove it',
      },
      errors: roomErrors.en,
    },
    es: {
      summary: 'Probar un respaldo: restaurarlo sin red, arrancarlo y eliminar la copia',
      act: 'Probar un respaldo',
      args: {
        guest: 'Nombre o VMID; de un guest eliminado, su VMID',
        backup: 'Como en la lista de respaldos. Por defecto: el más reciente',
        node: 'Por defecto: el nodo del original',
        storage: 'Para sus discos. Por defecto: el del original',
        timeout: 'Segundos que se espera al guest agent',
        root: 'Usar root@pam si el respaldo tiene bind mounts o dispositivos',
        day: 'El respaldo más reciente de ese día: ayer, lunes, 3d o 2026-12-24',
        anyway: 'true: restaurar aunque sus discos a tamaño completo no quepan',
      },
      strings: {
        title: 'Verificar el respaldo de {guest}',
        running: 'Verificando el respaldo de {guest}',
        spaceIgnored:
          'No se comprueba el espacio libre. Si la copia llena su almacenamiento, se congelan los guests que lo usan.',
        click:
          'Restaura el respaldo con otro VMID, desconecta sus tarjetas de red, inícialo, y luego detenlo y elimínalo',
      },
      errors: roomErrors.es,
    },
  },
  phrases: {
    en: ['(test|verify) the (backup|backups|restore) {guest}', 'test that the backup of {guest} boots'],
    es: ['probar el respaldo de {guest}'],
  },
  examples: [
    { input: 'backup verify app1', plans: 'backup-verify' },
    { input: 'backup verify web1', refuses: 'no-backup' },
  ],
  async plan(context) {
    const { args, translate, strings } = context
    // Choose the backup (the newest, or the newest of `day:`), and the node and storages for the copy.
    const plan = await planRestore(context, ChosenDay.read(context))
    const { title, fields, rootOnlyKeys } = plan

    // Raw `lxc.*` lines alone don't need root. Restoring with the API token drops them, so the copy is safe to start.
    const usesRoot = args.root && rootOnlyKeys.some((key) => key !== lxcLinesKey)
    const { order, warnings } = usesRoot ? restoreCompletely(plan, strings) : restoreByToken(plan, strings)
    const notStarted = interpolate(strings.backups.notStarted, { keys: rootOnlyKeys.join(', ') })
    if (usesRoot) warnings.push(notStarted)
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
      transientWarnings: [notStarted],
      explain: {
        shell: [restoreLine(payload, undefined, { unique: true }), ...shellCommands],
        clicks: [translate('click')],
      },
    })
  },
})
