/**
 * Health check that reports Ceph's problems, with one finding per problem.
 *
 * Findings are stored before we know which language they will be shown in, so each one includes its cause in both
 * English and Spanish.
 */
import { listProblems } from '../../../cluster/ceph/problems.ts'
import { readCeph } from '../../../cluster/ceph/read.ts'
import { type Check, type FindingKind, finding } from '../check.ts'
import { hasPrivilege, unknown } from '../unknown.ts'

/** Defined without `defineFindingKind`, which wouldn't allow the two languages to use different placeholders. */
const warning: FindingKind = {
  id: 'ceph-warning',
  severity: 'warning',
  en: { says: '{causeEn}', advice: 'What to do: `/pve ceph status`' },
  es: { says: '{causeEs}', advice: 'Qué hacer: `/pve ceph status`' },
}
const critical: FindingKind = { ...warning, id: 'ceph-critical', severity: 'critical', isPostedElsewhere: true }

export const ceph: Check = {
  id: 'ceph',
  title: { en: 'Ceph', es: 'Ceph' },
  kinds: [critical, warning],
  async checkCluster({ proxmox, cluster }) {
    const reading = await readCeph(proxmox, {})
    if (reading.state === 'unreadable') {
      const mayRead = hasPrivilege(await proxmox.permissions(), '/', 'Sys.Audit')
      return [mayRead ? unknown('no-answer', cluster) : unknown('privilege', cluster, 'Sys.Audit (/)')]
    }
    const inSpanish = listProblems(reading, 'es')
    return listProblems(reading, 'en').map(({ code, severity, cause }, index) =>
      finding({ critical, warning }[severity], code, {
        causeEn: cause,
        causeEs: inSpanish[index]!.cause,
      }),
    )
  },
}
