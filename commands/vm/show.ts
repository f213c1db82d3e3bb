import { z } from 'zod'
import { describeBackup } from '../../src/backups/backups.ts'
import { readGuestBackups } from '../../src/backups/ownership.ts'
import { dataUrlOf, draw } from '../../src/charts/draw.ts'
import { arg, formatSize, MiB } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import type { Values } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { formatDuration, moment } from '../../src/core/time.ts'
import type { Drive } from '../../src/guests/config/drives.ts'
import type { Nic } from '../../src/guests/config/nics.ts'
import { parseConfig } from '../../src/guests/config/parse.ts'
import { describeDrive } from '../../src/guests/disks.ts'
import { expiryIn } from '../../src/guests/expiry.ts'
import { type GuestFacts, guestTitle, hasAgent, readGuest } from '../../src/guests/guest.ts'
import { guestButton } from '../../src/guests/guest-job.ts'
import { asksAgent } from '../../src/guests/network.ts'
import { listNames } from '../../src/guests/selection.ts'
import type { GuestConfig, GuestRef } from '../../src/proxmox/port.ts'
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
        cores: 'cores: {cores}',
        sockets: 'sockets: {sockets}, cores per socket: {cores}',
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
        cores: 'núcleos: {cores}',
        sockets: 'sockets: {sockets}, núcleos por socket: {cores}',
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
  examples: [
    { say: 'vm show web1', answers: true },
    { say: 'vm show 9000', answers: true },
    { say: 'vm show wbe1', refuses: 'unknown-guest-near' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const all = services.words[asker.language]
    const { labels, guestStates, say: shared } = all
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
    const now = guest.template ? guestStates.template : guestStates[state.status]
    const up = state.status === 'running' ? `, ${formatDuration(state.uptime)}` : ''
    return answer({
      title: guestTitle(guest),
      fields: [
        { name: labels.status, value: `${now}${up}` },
        { name: labels.node, value: guest.node },
        { name: 'HA', value: state.haManaged ? (guest.haState ?? '…') : say('noHa') },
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
        {
          name: 'Snapshots',
          value: snapshots ? listNames(snapshots.toReversed(), all) || shared.none : shared.unknown,
        },
        ...optionalField(all.guests.expires, expiresAt && moment(expiresAt * 1000, asker)),
        ...optionalField(say('pending'), pending?.map(({ key, next }) => `${key}: ${next ?? shared.none}`).join('\n')),
        ...(isRunning ? [{ name: say('console'), value: say('open'), url: consoleUrl(proxmox.webUrl, guest) }] : []),
        ...hardware({ ...facts, config }, words),
        ...parsed.nics.map((nic) => nicField(nic, words.say)),
        ...parsed.drives.map((drive) => driveField(drive, guest.vmid, words.say)),
        ...parsed.devices.map(({ key }) => ({ name: key, value: config[key]! })),
        ...(guest.kind === 'qemu'
          ? [{ name: say('agent'), value: say(hasAgent({ guest, config }) ? 'agentOn' : 'agentOff') }]
          : []),
        { name: say('start'), value: parsed.startsOnBoot ? shared.yes : shared.no },
        ...(parsed.isProtected ? [{ name: say('protection'), value: shared.yes }] : []),
        ...optionalField(say('tags'), parsed.tags.join(', ')),
        ...optionalField(say('pool'), guest.pool),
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

function hardware(facts: GuestFacts, { say, labels }: { say: Say; labels: Record<'cpu' | 'memory', string> }): Field[] {
  const { config, guest } = facts
  const { memoryMiB, minMemoryMiB } = parseConfig(config)
  const memory = formatSize(memoryMiB * MiB)
  const least = formatSize(minMemoryMiB * MiB)
  return [
    { name: labels.cpu, value: describeCores(facts, say) },
    { name: labels.memory, value: least === memory ? memory : say('memory', { memory, least }) },
    { name: say('system'), value: config.ostype ?? (guest.kind === 'qemu' ? 'other' : 'unmanaged') },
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
