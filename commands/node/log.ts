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

const defaultSeconds = 3600
/** How far back a user may look. The node has to read the whole time span to count its lines. */
const maxSeconds = 7 * 86_400
/** Roughly how much of a log Slack and Discord show. We also attach a longer log as a file. */
const maxShownCharacters = 2000

export default defineCommand({
  aliases: { es: ['registro'] },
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
  text: {
    en: {
      summary: 'Show the system log of a node',
      act: 'Show the log of [a node]',
      args: {
        node: 'The node',
        since: 'How far back, such as 30min or 2d; at most 7d. Default: 1h',
        lines: 'Number of lines, from the end',
        service: 'Only this systemd unit, such as corosync, or kernel',
        search: 'Only lines with this text, among the last 2000',
        boot: 'previous: the end of the log before the last boot',
      },
      strings: {
        title: 'Log of {node}, last {time}',
        titlePrevious: 'Log of {node} before its last boot',
        empty: 'It has no such lines.',
        lastLines: 'Only the last {count} lines are shown.',
        searched: 'The log is longer: only its last {count} lines were searched.',
        denied: 'Quorum may not read the log of {node}',
      },
      errors: {
        'log-too-far': { says: 'Quorum reads at most the last 7 days of a log.', hint: 'node log {node} since:7d' },
        'log-since-and-boot': {
          says: 'The log before the last boot is read from its end, so it takes no time span.',
          hint: 'node log {node} boot:previous',
        },
        'log-service': {
          says: '"{given}" is not the name of a systemd unit.',
          hint: 'node log {node} service:corosync',
        },
        'log-no-answer': {
          says: 'Node {node} did not deliver its log. A shorter time span is read faster.',
          hint: 'node log {node} since:10min',
        },
      },
    },
    es: {
      summary: 'Mostrar el registro del sistema de un nodo',
      act: 'Ver registro de [un nodo]',
      args: {
        node: 'El nodo',
        since: 'Desde hace cuánto, como 30min o 2d; 7d como máximo. Por defecto: 1h',
        lines: 'Número de líneas, desde el final',
        service: 'Solo esta unidad de systemd, como corosync, o kernel',
        search: 'Solo líneas con este texto, entre las últimas 2000',
        boot: 'anterior: el final del registro antes del último arranque',
      },
      strings: {
        title: 'Registro de {node} desde hace {time}',
        titlePrevious: 'Registro de {node} antes de su último arranque',
        empty: 'No tiene líneas así.',
        lastLines: 'Solo se muestra el final: {count} líneas.',
        searched: 'El registro es más largo: solo se buscó en sus últimas {count} líneas.',
        denied: 'Quorum no tiene permiso para leer el registro de {node}',
      },
      errors: {
        'log-too-far': 'Quorum lee como máximo los últimos 7 días de un registro.',
        'log-since-and-boot':
          'El registro anterior al último arranque se lee desde su final, así que no lleva un periodo.',
        'log-service': '«{given}» no es el nombre de una unidad de systemd.',
        'log-no-answer': 'El nodo {node} no entregó su registro. Un periodo más corto se lee más rápido.',
      },
    },
  },
  phrases: {
    en: ['{node} (log|syslog|journal)', 'system log {node}', ['(dmesg|kernel log) {node}', 'service:kernel']],
    es: ['(registro|bitácora) de {node}', 'registro del sistema de {node}'],
  },
  examples: [
    { input: 'node log pve1', answers: true },
    { input: 'node log pve1 service:corosync since:2d lines:50', answers: true },
    { input: 'node log pve1 boot:previous', answers: true },
    { input: 'node log pve1 since:30d', refuses: 'log-too-far' },
  ],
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
