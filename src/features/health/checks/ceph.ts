/**
 * Health check: reports the problems of Ceph, the cluster's distributed storage. A finding is stored before its
 * reader's language is known, so it carries its cause in both languages.
 */
import { listProblems } from '../../../cluster/ceph/problems.ts'
import { readCeph } from '../../../cluster/ceph/read.ts'
import { type Check, type FindingKind, finding } from '../check.ts'
import { hasPrivilege, unknown } from '../unknown.ts'

/** Each language has its own placeholder, which `defineFindingKind` would refuse. */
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
