import { z } from 'zod'
import { describeBackup } from '../../src/cluster/backups/backups.ts'
import { readGuestBackups } from '../../src/cluster/backups/ownership.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { describeConfig } from '../../src/cluster/guests/config-fields.ts'
import { describeLoad, guestStateCell, haTone } from '../../src/cluster/guests/describe-guest.ts'
import { expiryIn } from '../../src/cluster/guests/expiry/expiry.ts'
import { type GuestFacts, guestTitle, hasAgent, readGuest } from '../../src/cluster/guests/guest.ts'
import type { WithWords } from '../../src/cluster/guests/guest-command.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { asksAgent } from '../../src/cluster/guests/network.ts'
import { listNames } from '../../src/cluster/guests/selection.ts'
import { isTroubled } from '../../src/cluster/guests/troubles.ts'
import { findUnreachableDisks } from '../../src/cluster/ha/why/why-facts.ts'
import { asDetail, cellToField } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { isWorking, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { fill, type Values } from '../../src/core/language.ts'
import { type Field, optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import type { Words } from '../../src/core/ports.ts'
import { formatDuration, moment } from '../../src/core/time.ts'
import { tryWithin } from '../../src/core/try-within.ts'
import { arg } from '../../src/core/values/args.ts'
import { draw } from '../../src/features/charts/draw.ts'
import { explainGuest, readWhySite } from '../../src/features/incidents/verdicts/explain-guest.ts'
import { toDataUrl } from '../../src/features/png/data-url.ts'
import type { Guest, GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
import type { PendingChange } from '../../src/proxmox/replies/guest.ts'

/** What takes longer is shown as unknown: Proxmox waits 3 s for a guest agent that does not run. */
const detailsTimeoutMs = 1500
const chartTimeoutMs = 2500

/** One guest: its state, addresses, backups, configuration and load, with buttons for what it can do now. */
export default defineCommand({
  also: ['ct'],
  aliases: { en: ['console'], es: ['ver', 'mostrar', 'consola'] },
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages, asksAgent],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'Show a VM or container: state, hardware, disks, network',
      args: { guest: 'Name or VMID' },
      words: {
        title: '{guest}: {state} on {node}',
        titleUnknown: '{guest} on {node}: state unknown',
        stoppedVm: 'stopped',
        stoppedContainer: 'stopped',
        cpuUsage: 'CPU usage',
        memoryUsage: 'Memory usage',
        cores: '{cores} cores',
        sockets: '{sockets} sockets with {cores} cores each',
        memory: '{memory}, ballooning down to {least}',
        network: 'Network {key}',
        nic: '{model} on {bridge}, {mac}',
        tag: ', VLAN {tag}',
        linkDown: ', disconnected',
        disk: 'Disk {key}',
        drive: 'CD-ROM {key}',
        allCores: 'all cores of the node ({cores})',
        bindMount: 'Bind mount {key}',
        mounted: '{source}, at {path}',
        unused: '{volid}. To attach it: `/pve vm disk attach {vmid} {key}`',
        empty: 'empty',
        hostDrive: 'the physical drive of the node',
        toEject: '{disc}. To eject it: `/pve vm cdrom {vmid} eject drive:{key}`',
        system: 'OS type',
        start: 'Start at boot',
        startup: 'Start order',
        protection: 'Protection',
        agent: 'Guest agent',
        agentOn: 'enabled',
        agentOff: 'disabled',
        noHa: 'not managed by HA',
        lock: 'Lock',
        tags: 'Tags',
        lastBackup: 'Last backup',
        pending: 'After a reboot',
        needsAgent: 'unknown: no guest agent answers',
        console: 'Console',
        open: 'Open in Proxmox, then "Console"',
        noConsole: 'none in a simulation. In a real Proxmox: select the guest, then "Console"',
        picture: 'CPU, memory, disk and network of {guest} in the last 24 hours',
        pool: 'Pool',
      },
    },
    es: {
      summary: 'Mostrar una VM o un contenedor: estado, hardware, discos, red',
      args: { guest: 'Nombre o VMID' },
      words: {
        title: '{guest}: {state} en {node}',
        titleUnknown: '{guest} en {node}: estado desconocido',
        stoppedVm: 'detenida',
        stoppedContainer: 'detenido',
        cpuUsage: 'Uso de CPU',
        memoryUsage: 'Uso de memoria',
        cores: '{cores} núcleos',
        sockets: '{sockets} sockets con {cores} núcleos cada uno',
        memory: '{memory}, con ballooning hasta {least}',
        network: 'Red {key}',
        nic: '{model} en {bridge}, {mac}',
        tag: ', VLAN {tag}',
        linkDown: ', desconectada',
        disk: 'Disco {key}',
        drive: 'CD-ROM {key}',
        allCores: 'todos los núcleos del nodo ({cores})',
        bindMount: 'Bind mount {key}',
        mounted: '{source}, en {path}',
        unused: '{volid}. Para conectarlo: `/pve vm disk attach {vmid} {key}`',
        empty: 'vacía',
        hostDrive: 'la unidad física del nodo',
        toEject: '{disc}. Para expulsarla: `/pve vm cdrom {vmid} eject drive:{key}`',
        system: 'Tipo de sistema',
        start: 'Iniciar al arrancar el nodo',
        startup: 'Orden de inicio',
        protection: 'Protección',
        agent: 'Guest agent',
        agentOn: 'activado',
        agentOff: 'desactivado',
        noHa: 'sin HA',
        lock: 'Bloqueo',
        tags: 'Etiquetas',
        lastBackup: 'Último respaldo',
        pending: 'Después de reiniciar',
        needsAgent: 'desconocida: no responde ningún guest agent',
        console: 'Consola',
        open: 'Abrir en Proxmox, luego «Console»',
        noConsole: 'no hay en una simulación. En un Proxmox real: selecciona el guest, luego «Console»',
        picture: 'CPU, memoria, disco y red de {guest} en las últimas 24 horas',
        pool: 'Pool',
      },
    },
  },
  phrases: {
    en: [
      '{guest}',
      '(where is|is running|ip of|memory of|cores of|disks of|disk space of|load of|uptime of|network of|ok|stopped|ha of|protected|vnc|ssh|os of|connect to|open) {guest}',
    ],
    es: ['(dónde corre|cuánta memoria tiene|está encendida) {guest}'],
  },
  examples: [
    { say: 'vm show web1', answers: true },
    { say: 'vm show 9000', answers: true },
    { say: 'vm show wbe1', refuses: 'unknown-guest-near' },
  ],
  async plan(typedContext) {
    // The helpers choose many words by the state of the guest, so they take any key.
    const context = typedContext as typeof typedContext & Context
    const { args, proxmox, cluster, say, services, asker, signal } = context
    const words = services.words[asker.language]
    let stored: GuestFacts
    try {
      stored = await readGuest(proxmox, args.guest, cluster, signal)
    } catch (error) {
      // `why` needs no answer of the guest's node. It may name other guests, so it is not for roles that are limited to pools.
      const isNodeOffline = error instanceof Refused && /^(?:node-offline|guest-names-unknown)/.test(error.code)
      if (!isNodeOffline || asker.pools !== undefined) throw error
      return answer(await explainGuest(context, await readWhySite(context), args.guest))
    }
    const details = await readDetails(context, stored)

    const { guest } = stored
    const current = { ...stored, config: withoutPending(stored.config, details.pending) }
    const fields = [...describeState(context, current, details), ...describeConfig(context, current).map(asDetail)]
    if (isWorking(withOwnStatus(stored))) fields.push(...loadFields(guest, say, words))

    const card: Answer = { title: buildTitle(context, stored), fields }
    if (isTroubled(withOwnStatus(stored))) card.state = 'warning'
    if (details.chart) card.image = { alt: say('picture', { guest: guestTitle(guest) }), url: toDataUrl(details.chart) }
    card.actions = listActions(stored).map((action) => guestButton(action, guest.vmid, words))
    return answer(card)
  },
})

const withOwnStatus = ({ guest, state, config, storages }: GuestFacts): Guest & { isStorageUnavailable: boolean } => ({
  ...guest,
  status: state.status,
  isStorageUnavailable: findUnreachableDisks({ storages }, guest.node, parseConfig(config).disks).length > 0,
})

type Say = (key: string, values?: Values) => string
type Context = WithWords<string>
type Details = Awaited<ReturnType<typeof readDetails>>

/** What the card can do without. Each part is undefined if it cannot be read in time. */
async function readDetails({ proxmox, services, cluster, asker }: WithWords<never>, facts: GuestFacts) {
  const { guest } = facts
  const isRunning = isWorking(withOwnStatus(facts))
  const reportsAddresses = isRunning && hasAgent(facts)

  const drawChart = async (signal: AbortSignal) => {
    const samples = await proxmox.guestUsage(guest)
    const hasRun = isRunning || samples.some(({ cpu }) => cpu !== undefined)
    const labels = services.words[asker.language].guests.chart
    return hasRun ? draw({ kind: 'usage', samples, labels }, signal) : undefined
  }

  const [addresses, backups, snapshots, pending, chart] = await Promise.all([
    reportsAddresses ? tryWithin(detailsTimeoutMs, () => proxmox.guestAddresses(guest)) : undefined,
    tryWithin(detailsTimeoutMs, (signal) =>
      readGuestBackups({ proxmox, services, cluster, signal }, facts, guest.vmid),
    ),
    tryWithin(detailsTimeoutMs, () => proxmox.snapshots(guest)),
    tryWithin(detailsTimeoutMs, () => proxmox.pendingChanges(guest)),
    tryWithin(chartTimeoutMs, drawChart),
  ])
  return { addresses, backups, snapshots, pending, chart }
}

/** Proxmox lists the configuration as it will be after the next reboot. */
function withoutPending(config: GuestConfig, pending: readonly PendingChange[] = []): GuestConfig {
  const current = { ...config }
  for (const { key, now } of pending) {
    if (now === undefined) delete current[key]
    else current[key] = now
  }
  return current
}

function listActions(facts: GuestFacts): Parameters<typeof guestButton>[0][] {
  const { guest, config, state } = facts
  if (config.lock !== undefined) return config.lock === 'suspended' ? ['vm start'] : []
  if (guest.template) return ['vm clone']

  const condition = judgeGuest(withOwnStatus(facts))
  if (condition === 'stopped') return ['vm start', 'vm snapshot', 'backup run']
  if (condition === 'works') return ['vm shutdown', 'vm reboot', 'vm snapshot', 'backup run']

  const canResume = condition === 'paused' || condition === 'frozen' || state.status === 'prelaunch'
  return canResume ? ['vm resume', 'vm stop'] : ['vm stop']
}

/**
 * Opens Proxmox's web interface with the guest selected, where people sign in with their own account. The bare console page
 * has no sign-in form.
 */
const consoleUrl = (webUrl: string, { kind, vmid }: GuestRef): string => `${webUrl}/#v1:0:=${kind}%2F${vmid}`

function buildTitle({ say, services, asker }: Context, facts: GuestFacts): string {
  const { guest, state } = facts
  const isStopped = state.status === 'stopped' && !guest.template
  const stoppedText = say(guest.kind === 'qemu' ? 'stoppedVm' : 'stoppedContainer')
  const stateText = isStopped ? stoppedText : guestStateCell(withOwnStatus(facts), services.words[asker.language]).text

  const values = { guest: guestTitle(guest), node: guest.node, state: stateText }
  return say(state.status === 'unknown' ? 'titleUnknown' : 'title', values)
}

function describeState(context: Context, facts: GuestFacts, details: Details): Field[] {
  const { say, services, asker } = context
  const words = services.words[asker.language]
  const { none, unknown } = words.say
  const { guest, state, config } = facts
  const { snapshots, pending } = details
  const isRunning = isWorking(withOwnStatus(facts))

  const status = guestStateCell(withOwnStatus(facts), words)
  const statusText = isRunning ? `${status.text}, ${formatDuration(state.uptime)}` : status.text
  const snapshotNames = snapshots ? listNames(snapshots.toReversed(), words) || none : unknown
  const pendingLines = pending?.map(({ key, next }) => `${key}: ${next ?? none}`)
  const expiresAt = expiryIn(config.description)

  const fields = [
    cellToField(words.labels.status, { ...status, text: statusText }),
    asDetail({ name: words.labels.node, value: guest.node }),
    describeHa(facts, say),
    ...optionalField(say('lock'), config.lock),
    ...optionalField(words.guests.address, isRunning && describeAddresses(context, guest, details)),
    { name: say('lastBackup'), value: describeLastBackup(context, details) },
    asDetail({ name: 'Snapshots', value: snapshotNames }),
    ...optionalField(words.guests.expires, expiresAt && moment(expiresAt * 1000, asker)),
    ...optionalField(say('pending'), pendingLines?.join('\n') ?? unknown),
  ]
  if (isRunning) fields.push(asDetail(describeConsole(context, guest)))
  return fields
}

/** The simulator has the API of Proxmox but none of its pages, so a link would lead nowhere. */
function describeConsole({ proxmox, say, services }: Context, guest: GuestRef): Field {
  if (services.isSimulated) return { name: say('console'), value: say('noConsole') }
  return { name: say('console'), value: say('open'), url: consoleUrl(proxmox.webUrl, guest) }
}

function describeAddresses({ say, services, asker }: Context, guest: Guest, { addresses }: Details): string {
  if (addresses === undefined && guest.kind === 'qemu') return say('needsAgent')
  return addresses?.slice(0, 6).join(', ') || services.words[asker.language].say.unknown
}

function describeLastBackup({ services, asker }: Context, { backups: list }: Details): string {
  const newest = list?.backups.find(({ isDamaged }) => !isDamaged)
  if (newest) return describeBackup(newest, asker)

  const { none, unknown } = services.words[asker.language].say
  const isListComplete = list?.unread.length === 0
  return isListComplete ? none : unknown
}

function describeHa({ guest, state }: GuestFacts, say: Say): Field {
  if (!state.haManaged) return asDetail({ name: 'HA', value: say('noHa') })
  return { name: 'HA', value: guest.haState ?? '…', tone: haTone(guest.haState ?? 'queued') }
}

/** From the cluster's list. The guest's own status call measures CPU since the previous call, and first answers 0. */
function loadFields(guest: Guest, say: Say, words: Words): Field[] {
  const load = describeLoad(guest)
  if (load === 'unknown') {
    return ['cpuUsage', 'memoryUsage'].map((key) => ({ name: say(key), value: words.say.unknown }))
  }

  const percent = load.cpuPercent
  return [
    { name: say('cpuUsage'), value: fill(words.labels.cpuLoad, { percent, cores: guest.cpus }), percent },
    cellToField(say('memoryUsage'), load.memory),
  ]
}
