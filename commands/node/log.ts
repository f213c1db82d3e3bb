/**
 * The `node log` command, which shows the end of a node's system log with secrets removed. For example,
 * `node log pve1 boot:previous` shows the last lines before a crash or reboot. A log contains information about all
 * guests and users, so viewers may not read it.
 *
 * Proxmox can only filter a log by time and by systemd unit. We apply `search:` and `service:kernel` ourselves, to the
 * last `maxLogLines` lines.
 */
import { z } from 'zod'
import { logPrivilege } from '../../src/cluster/access/log-access.ts'
import { tokenIdOf } from '../../src/cluster/access/rights.ts'
import { readBootTime, readEndedBoot } from '../../src/cluster/nodes/logs/previous-boot.ts'
import { maxLogLines, type NodeLog, readNodeLog } from '../../src/cluster/nodes/logs/read-log.ts'
import { describeLogZone, describeMissingPrivilege, formatLogLines } from '../../src/cluster/nodes/logs/show-log.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { findNode, readResources } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatDuration } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './log.text.ts'

const defaultSeconds = 3600
/** How far back a user may look. The node has to read the whole time span to count its lines. */
const maxSeconds = 7 * 86_400
/** Roughly how much of a log Slack and Discord show. We also attach a longer log as a file. */
const maxShownCharacters = 2000

export default defineCommand({
  role: 'operator',
  risk: 'reads',
  permissions: [readPermissions.nodes, { path: '/nodes/{node}', privileges: [logPrivilege] }],
  args: z.object({
    node: arg.node(),
    since: arg.lifetime().optional(),
    lines: arg.integer({ min: 1, max: 500 }).prefault('20'),
    service: arg.text({ longest: 128 }).optional(),
    search: arg.text({ longest: 100 }).optional(),
    boot: arg.choice(['current', 'previous']).optional(),
  }),
  positionals: ['node'],
  dependentArguments: ({ boot }) => ({ required: [], hidden: boot === 'previous' ? ['since'] : [] }),
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, caller, signal, userError }) {
    const { nodes } = await readResources(proxmox, signal)
    const node = findNode(nodes, args.node, cluster).name
    const { since = defaultSeconds, service, search, boot } = args

    if (since > maxSeconds) throw userError('log-too-far', { node })
    if (boot === 'previous' && args.since !== undefined) throw userError('log-since-and-boot', { node })
    // Only accept plausible unit names, such as `corosync` or `ceph-osd@2.service`.
    if (service !== undefined && !/^\w[\w@.:-]*$/.test(service))
      throw userError('log-service', { node, given: service })

    const log = await readLog(proxmox, node, { since, service, boot }, signal)
    if (log.outcome === 'no-answer') throw userError('log-no-answer', { node })
    if (log.outcome === 'no-privilege') {
      const fields = describeMissingPrivilege(tokenIdOf(proxmox), caller.language)
      return answer({ title: translate('denied', { node }), state: 'warning', fields })
    }

    // Secrets have already been removed from these lines, so `search:` can't be used to guess one.
    const { lines, isCut } = log.outcome === 'read' ? log : { lines: [], isCut: false }
    const wantedText = search?.toLowerCase() ?? ''
    const matches = lines
      // For `service:kernel`, skip lines with a PID: they come from a process that only calls itself "kernel".
      .filter(({ program, pid }) => service !== 'kernel' || (program === 'kernel' && pid === undefined))
      .filter(({ program, text }) => `${program}: ${text}`.toLowerCase().includes(wantedText))
    const shownLines = formatLogLines(matches.slice(-args.lines), caller)

    const notes: string[] = []
    const isFilteredHere = search !== undefined || service === 'kernel'
    if (shownLines.length === 0) notes.push(translate('empty'))
    if (shownLines.length < matches.length) notes.push(translate('lastLines', { count: shownLines.length }))
    if (isCut && isFilteredHere) notes.push(translate('searched', { count: maxLogLines }))

    const title = translate(boot === 'previous' ? 'titlePrevious' : 'title', { node, time: formatDuration(since) })
    const card: Answer = { title }
    if (notes.length > 0) card.text = notes.join(' ')
    if (shownLines.length === 0) return answer(card)

    const fileText = `${[`${title} (${caller.tz})`, ...shownLines].join('\n')}\n`
    if (fileText.length > maxShownCharacters) card.files = [{ name: `${node}-log.txt`, text: fileText }]
    return answer({ ...card, fields: [describeLogZone(caller)], log: shownLines })
  },
})

interface Selection {
  /** How far back to read, in seconds. */
  since: number
  service: string | undefined
  boot: 'current' | 'previous' | undefined
}

async function readLog(proxmox: Proxmox, node: string, selection: Selection, signal: AbortSignal): Promise<NodeLog> {
  const { since, boot } = selection
  // The kernel isn't a systemd unit, so Proxmox can't filter by it.
  const service = selection.service === 'kernel' ? undefined : selection.service
  if (boot === undefined) return readNodeLog(proxmox, node, { lastSeconds: since, service }, { signal })

  const { bootedAtSeconds, nowSeconds } = await readBootTime(proxmox, node, { signal })
  if (boot === 'previous') return readEndedBoot(proxmox, node, { bootedAtSeconds, service }, { signal })

  const sinceSeconds = Math.max(bootedAtSeconds, nowSeconds - since)
  return readNodeLog(proxmox, node, { sinceSeconds, service }, { signal })
}
