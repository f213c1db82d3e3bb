/**
 * Finds what is broken right now, for `quorum check`: lost quorum, offline nodes, and paused or halted guests.
 *
 * In the chat, the `health` command leaves these to `status` and to incidents, but `quorum check` has neither.
 */
import { describeCondition } from '../../cluster/guests/describe-guest.ts'
import { guestTitle } from '../../cluster/guests/guest.ts'
import { isTroubled } from '../../cluster/guests/troubles.ts'
import { judgeGuest } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { FindingKind } from '../../features/health/check.ts'
import type { Guest } from '../../proxmox/port.ts'
import type { ClusterSurvey } from './read-cluster.ts'
import { chatTexts, texts } from './texts.ts'

export interface CheckFinding {
  kind: string
  severity: FindingKind['severity']
  /** A VMID, node or storage, optionally followed by a slash and the affected part. */
  subject: string
  topic: string
  text: string
}

export function listOutageFindings({ node, status, resources }: ClusterSurvey, language: Language): CheckFinding[] {
  const { quorum, noQuorum, nodes, nodeOffline } = texts[language]
  const outages: CheckFinding[] = []
  if (status.cluster?.quorate === false) {
    const text = interpolate(noQuorum, { node })
    outages.push({ kind: 'no-quorum', severity: 'critical', subject: node, topic: quorum, text })
  }

  const absentNodes = listAbsentNodes(resources.nodes)
  for (const subject of absentNodes) {
    const text = interpolate(nodeOffline, { node: subject })
    outages.push({ kind: 'node-offline', severity: 'critical', subject, topic: nodes, text })
  }

  // Skip the guests of offline nodes. Their state is unknown, and the node's finding already covers them.
  const isReachable = (row: { node: string }): boolean => !absentNodes.includes(row.node)
  const guests = resources.guests.filter((guest) => isReachable(guest) && isTroubled(guest))
  return [...outages, ...guests.map((guest) => describeGuest(guest, language))]
}

function describeGuest(guest: Guest, language: Language): CheckFinding {
  const values = {
    guest: guestTitle(guest),
    condition: describeCondition(guest, chatTexts[language]),
    vmid: guest.vmid,
  }
  // A guest may be paused on purpose, and `unfamiliar` is a status that we don't recognize, so those are only warnings.
  const isCertainFault = !['paused', 'unfamiliar'].includes(judgeGuest(guest))
  return {
    kind: 'guest-not-working',
    severity: isCertainFault ? 'critical' : 'warning',
    subject: String(guest.vmid),
    topic: texts[language].guests,
    text: interpolate(texts[language].guestNotWorking, values),
  }
}
