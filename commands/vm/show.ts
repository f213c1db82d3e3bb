import { z } from 'zod'
import { describeBackup } from '../../src/cluster/backups/backups.ts'
import { readGuestBackups } from '../../src/cluster/backups/ownership.ts'
import type { Drive } from '../../src/cluster/guests/config/drives.ts'
import type { Nic } from '../../src/cluster/guests/config/nics.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { nameOsType } from '../../src/cluster/guests/create/os-types.ts'
import { guestStateCell, haTone, loadOf } from '../../src/cluster/guests/describe-guest.ts'
import { describeDrive } from '../../src/cluster/guests/disks/disks.ts'
import { expiryIn } from '../../src/cluster/guests/expiry/expiry.ts'
import { type GuestFacts, guestTitle, hasAgent, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { asksAgent } from '../../src/cluster/guests/network.ts'
import { listNames } from '../../src/cluster/guests/selection.ts'
import { arg, formatSize, MiB } from '../../src/core/args.ts'
import { asDetail, fieldOf } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { fill, type Values } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import type { Words } from '../../src/core/ports.ts'
import { formatDuration, moment } from '../../src/core/time.ts'
import { dataUrlOf, draw } from '../../src/features/charts/draw.ts'
import type { Guest, GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
import type { PendingChange } from '../../src/proxmox/replies/guest.ts'

/** What takes longer is shown as unknown: Proxmox waits 3 s for a guest agent that does not run. */
const detailsWithinMs = 1500
const pictureWithinMs = 2500

/** One guest: its state, addresses, backups, configuration and load, with buttons for what it can do now. */
export default defineCommand({
  also: ['ct'],
  aliases: { en: ['console'], es: ['ver', 'mostrar', 'consola'] },
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  needs: [reads.guests, reads.nodes, reads.storages, asksAgent],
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
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const all = services.words[asker.language]
    const { labels, say: shared } = all
    const facts = await readGuest(proxmox, args.guest, cluster, signal)
    const { guest, state } = facts
    const isRunning = state.status === 'running'
    const [addresses, backups, snapshots, pending, picture] = await Promise.all([
      isRunning && hasAgent(facts) ? within(detailsWithinMs, () => proxmox.guestAddresses(guest)) : undefined,
      within(detailsWithinMs, (limit) =>
        readGuestBackups({ proxmox, services, cluster, signal: limit }, facts, guest.vmid),
      ),
      within(detailsWithinMs, () => proxmox.snapshots(guest)),
      within(detailsWithinMs, () => proxmox.pendingChanges(guest)),
      within(pictureWithinMs, async (limit) => {
        const samples = await proxmox.guestUsage(guest)
        const hasRun = isRunning || samples.some(({ cpu }) => cpu !== undefined)
        return hasRun ? draw({ kind: 'usage', samples, labels: all.guests.chart }, limit) : undefined
      }),
    ])
    const config = withoutPending(facts.config, pending)
    const backup = backups?.backups.find(({ isDamaged }) => !isDamaged)
    const parsed = parseConfig(config)
    const expiresAt = expiryIn(config.description)
    const words = { say: say as Say, labels }
    const stateCell = guestStateCell({ status: state.status, template: guest.template }, all)
    const isStopped = state.status === 'stopped' && !guest.template
    const stoppedText = say(guest.kind === 'qemu' ? 'stoppedVm' : 'stoppedContainer')
    const named = { guest: guestTitle(guest), node: guest.node, state: isStopped ? stoppedText : stateCell.text }
    const up = isRunning ? `, ${formatDuration(state.uptime)}` : ''
    const details: Field[] = [
      ...hardware({ ...facts, config }, words),
      ...parsed.nics.map((nic) => nicField(nic, words.say)),
      ...parsed.drives.map((drive) => driveField(drive, guest.vmid, words.say)),
      ...parsed.devices.map(({ key }) => ({ name: key, value: config[key]! })),
      ...optionalField(
        say('agent'),
        guest.kind === 'qemu' && say(hasAgent({ guest, config }) ? 'agentOn' : 'agentOff'),
      ),
      { name: say('start'), value: parsed.startsOnBoot ? shared.yes : shared.no },
      ...optionalField(say('protection'), parsed.isProtected && shared.yes),
      ...optionalField(say('tags'), parsed.tags.join(', ')),
      ...optionalField(say('pool'), guest.pool),
    ]

    return answer({
      title: say(state.status === 'unknown' ? 'titleUnknown' : 'title', named),
      fields: [
        fieldOf(labels.status, { ...stateCell, text: `${stateCell.text}${up}` }),
        asDetail({ name: labels.node, value: guest.node }),
        haField(facts, words.say),
        ...optionalField(say('lock'), config.lock),
        ...optionalField(
          all.guests.address,
          isRunning &&
            (addresses?.slice(0, 6).join(', ') ||
              (addresses || guest.kind === 'lxc' ? shared.unknown : say('needsAgent'))),
        ),
        {
          name: say('lastBackup'),
          value: backup ? describeBackup(backup, asker) : backups?.unread.length === 0 ? shared.none : shared.unknown,
        },
        asDetail({
          name: 'Snapshots',
          value: snapshots ? listNames(snapshots.toReversed(), all) || shared.none : shared.unknown,
        }),
        ...optionalField(all.guests.expires, expiresAt && moment(expiresAt * 1000, asker)),
        ...optionalField(say('pending'), pending?.map(({ key, next }) => `${key}: ${next ?? shared.none}`).join('\n')),
        ...(isRunning
          ? [asDetail({ name: say('console'), value: say('open'), url: consoleUrl(proxmox.webUrl, guest) })]
          : []),
        ...details.map(asDetail),
        ...(isRunning ? loadFields(guest, words.say, all) : []),
      ],
      ...(picture && { image: { alt: say('picture', { guest: guestTitle(guest) }), url: dataUrlOf(picture) } }),
      actions: actionsFor(facts).map((action) => guestButton(action, guest.vmid, all)),
    })
  },
})

/** Undefined if the request fails or takes longer. */
function within<T>(ms: number, request: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(ms)
  const timeout = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)))
  return Promise.race([request(signal).catch(() => undefined), timeout])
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

function actionsFor({ guest, config, state }: GuestFacts): Parameters<typeof guestButton>[0][] {
  if (config.lock !== undefined) return config.lock === 'suspended' ? ['vm start'] : []
  if (guest.template) return ['vm clone']
  if (state.status === 'stopped') return ['vm start', 'vm snapshot', 'backup run']
  if (state.status === 'running') return ['vm shutdown', 'vm reboot', 'vm snapshot', 'backup run']
  return state.status === 'unknown' ? ['vm stop'] : ['vm resume', 'vm stop']
}

/**
 * Opens Proxmox's web interface with the guest selected, where people sign in with their own account. The bare console page
 * has no sign-in form.
 */
const consoleUrl = (webUrl: string, { kind, vmid }: GuestRef): string => `${webUrl}/#v1:0:=${kind}%2F${vmid}`

type Say = (key: string, values?: Values) => string

function haField({ guest, state }: GuestFacts, say: Say): Field {
  if (!state.haManaged) return asDetail({ name: 'HA', value: say('noHa') })
  return { name: 'HA', value: guest.haState ?? '…', tone: haTone(guest.haState ?? 'queued') }
}

/** From the cluster's list. The guest's own status call measures CPU since the previous call, and first answers 0. */
function loadFields(guest: Guest, say: Say, words: Words): Field[] {
  const load = loadOf(guest)
  if (load === 'unknown')
    return ['cpuUsage', 'memoryUsage'].map((key) => ({ name: say(key), value: words.say.unknown }))

  const percent = load.cpuPercent
  return [
    { name: say('cpuUsage'), value: fill(words.labels.cpuLoad, { percent, cores: guest.cpus }), percent },
    fieldOf(say('memoryUsage'), load.memory),
  ]
}

function hardware(facts: GuestFacts, { say, labels }: { say: Say; labels: Record<'cpu' | 'memory', string> }): Field[] {
  const { config, guest } = facts
  const { memoryMiB, minMemoryMiB } = parseConfig(config)
  const memory = formatSize(memoryMiB * MiB)
  const least = formatSize(minMemoryMiB * MiB)
  const ostype = config.ostype ?? (guest.kind === 'qemu' ? 'other' : 'unmanaged')
  return [
    { name: labels.cpu, value: describeCores(facts, say) },
    { name: labels.memory, value: least === memory ? memory : say('memory', { memory, least }) },
    { name: say('system'), value: ostype, short: nameOsType(ostype) },
  ]
}

function describeCores({ config, guest, nodes }: GuestFacts, say: Say): string {
  const { cores, sockets } = parseConfig(config)
  if (cores === 'all') return say('allCores', { cores: nodes.find(({ name }) => name === guest.node)?.cpus || '?' })
  return sockets === 1 ? say('cores', { cores }) : say('sockets', { sockets, cores })
}

function nicField({ key, model, mac = '', bridge = '-', vlan, isConnected, options }: Nic, say: Say): Field {
  let value = say('nic', { model: options.name ?? model, mac, bridge })
  if (vlan !== undefined) value += say('tag', { tag: vlan })
  if (!isConnected) value += say('linkDown')
  return { name: say('network', { key }), value }
}

function driveField(drive: Drive, vmid: number, say: Say): Field {
  const { key, options } = drive
  if (drive.kind === 'unused') return { name: key, value: say('unused', { volid: drive.volid, vmid, key }) }
  if (drive.kind === 'cloud-init') return { name: `Cloud-init ${key}`, value: drive.volid }
  if (drive.kind === 'cdrom') {
    const disc = drive.disc === 'cdrom' ? say('hostDrive') : drive.disc
    return { name: say('drive', { key }), value: disc === 'none' ? say('empty') : say('toEject', { disc, vmid, key }) }
  }
  const source = describeDrive(drive)
  return {
    name: say(drive.kind === 'bind-mount' ? 'bindMount' : 'disk', { key }),
    value: options.mp === undefined ? source : say('mounted', { source, path: options.mp }),
  }
}
