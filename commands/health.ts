/**
 * The `health` command, which lists what needs attention in the cluster, worst first, with a fix for each finding. With
 * an argument, as in `health backups`, it only shows that check.
 *
 * The checks themselves are in src/features/health/checks/.
 */
import { z } from 'zod'
import { guestAgentPermission } from '../src/cluster/guests/network.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { checkCard, healthCard, summarize } from '../src/features/health/cards.ts'
import { restoreTests } from '../src/features/health/checks/restore-tests.ts'
import { checkIds, checks } from '../src/features/health/checks.ts'
import { readRunningWork } from '../src/features/health/disturbances.ts'
import { leaveFindingsToJobs } from '../src/features/health/left-to-jobs.ts'
import { checkNow } from '../src/features/health/run-checks.ts'
import { leadWithUps } from '../src/features/power/answers/power-lead.ts'
import { withProofCoverage } from '../src/features/restore-tests/coverage.ts'

export default defineCommand({
  aliases: { es: ['salud'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [
    readPermissions.cluster,
    readPermissions.guests,
    readPermissions.nodes,
    readPermissions.storages,
    guestAgentPermission,
  ],
  args: z.object({ check: arg.choice(checkIds).optional() }),
  positionals: ['check'],
  text: {
    en: {
      summary: 'What needs attention and how to fix it: backups, storage, disks, HA, updates',
      act: 'Check the health',
      args: { check: 'Show only this check' },
    },
    es: {
      summary: 'Qué necesita atención y cómo corregirlo: respaldos, espacio, discos, HA, actualizaciones',
      act: 'Revisar la salud',
      args: { check: 'Mostrar solo esta comprobación' },
    },
  },
  phrases: {
    en: [
      'health (|report|check)',
      'is the cluster healthy',
      'any (problems|errors)',
      'something is wrong',
      'anything I should worry about',
      'what needs (attention|fixing)',
      ['(disk|smart) (health|errors|problem)', 'check:disks'],
      ['smartctl', 'check:disks'],
      ['(filesystem|filesystems|file system|file systems) (|full|usage)', 'check:filesystems'],
      ['(which|any) (vms|containers) (are running out of|are low on|have no) (|disk) space', 'check:filesystems'],
      ['(which|any) (vms|containers) (have a|with a) full disk', 'check:filesystems'],
      ['disk (space|usage) inside the (vms|containers)', 'check:filesystems'],
      ['(disk|disk full|space) inside', 'check:filesystems'],
      ['(zfs|zpool)', 'check:zfs'],
      ['(certificates|certificate expiry)', 'check:certificates'],
      ['(backup|backups) (failed|problem|missing)', 'check:backups'],
      ['(vms without|which vms have no) (backup|backups)', 'check:backups'],
      ['(|forgotten) snapshots', 'check:snapshots'],
      ['unused disks', 'check:unused-disks'],
      ['replication', 'check:replication'],
      ['locks', 'check:locks'],
      ['(which nodes need a|pending) reboot', 'check:reboots'],
      ['repositories', 'check:repositories'],
      ['(disks without|which disks have no) (backup|backups)', 'check:backup-disks'],
      ['secure boot (|certificates)', 'check:secure-boot'],
      ['(end of life|end of support)', 'check:versions'],
      ['pvescheduler', 'check:services'],
      ['clock (skew|drift)', 'check:clocks'],
    ],
    es: [
      'hay algún problema',
      ['falló el respaldo', 'check:backups'],
      ['discos sin respaldo', 'check:backup-disks'],
      ['arranque seguro', 'check:secure-boot'],
      ['fin del soporte', 'check:versions'],
      ['relojes desfasados', 'check:clocks'],
      ['(sistema|sistemas) de archivos (|llenos)', 'check:filesystems'],
      ['se está llenando el disco de (alguna vm|algún contenedor)', 'check:filesystems'],
      ['qué (vms|contenedores) (se están quedando sin espacio|tienen el disco lleno)', 'check:filesystems'],
    ],
  },
  lead: leadWithUps,
  examples: [
    { input: 'health', answers: true },
    { input: 'health backups', answers: true },
  ],
  async plan(context) {
    const { args, services, cluster, caller } = context
    const summary = await summarize(services.health, cluster, await checkNow(context))
    const check = checks.find(({ id }) => id === args.check)
    // If a running job explains a finding, advise waiting for that job instead of suggesting the usual fix.
    const jobs = await bestEffort(readRunningWork(services, cluster), 'the findings keep their advice', new Map())
    const shown = leaveFindingsToJobs(summary, jobs, caller.language)
    const card = check ? checkCard(shown, check, caller) : healthCard(shown, caller)

    // Add how many guests have a backup that is proven to boot. The full report only does so once tests have run.
    if (!check) return answer(await withProofCoverage(card, 'whole-report', context))
    return answer(check === restoreTests ? await withProofCoverage(card, 'own-card', context) : card)
  },
})
