/**
 * Formats a guest's configuration as labelled fields for the reply to `vm show`.
 *
 * For example, `virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20` is shown as
 * `virtio on vmbr0, BC:24:11:00:00:01, VLAN 20`.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { createTranslate, defineTexts, type Translate } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { formatSize, MiB } from '../../core/values/args.ts'
import type { Drive } from './config/drives.ts'
import type { Nic } from './config/nics.ts'
import { parseConfig } from './config/parse.ts'
import { describeStartup } from './config/start-order.ts'
import { nameOsType } from './create/os-types.ts'
import { describeDrive } from './disks/disks.ts'
import { type GuestFacts, hasAgent } from './guest.ts'

const texts = defineTexts({
  en: {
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
    tags: 'Tags',
    pool: 'Pool',
  },
  es: {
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
    tags: 'Etiquetas',
    pool: 'Pool',
  },
})

type TranslateField = Translate<typeof texts.en>

export function describeConfig({ strings, caller }: CommonPlanContext, facts: GuestFacts): Field[] {
  const translate = createTranslate(texts[caller.language])
  const { yes, no } = strings.common
  const { guest, config } = facts
  const { nics, drives, devices, startsOnBoot, isProtected, tags } = parseConfig(config)

  return [
    ...describeHardware(facts, translate, strings),
    ...nics.map((nic) => nicField(nic, translate)),
    ...drives.map((drive) => driveField(drive, guest.vmid, translate)),
    // Passed-through devices, such as `hostpci0`, are shown with their raw value.
    ...devices.map(({ key }) => ({ name: key, value: config[key]! })),
    ...optionalField(translate('agent'), guest.kind === 'qemu' && translate(hasAgent(facts) ? 'agentOn' : 'agentOff')),
    { name: translate('start'), value: startsOnBoot ? yes : no },
    ...optionalField(translate('startup'), describeStartup(config.startup, caller.language)),
    ...optionalField(translate('protection'), isProtected && yes),
    ...optionalField(translate('tags'), tags.join(', ')),
    ...optionalField(translate('pool'), guest.pool),
  ]
}

function describeHardware(facts: GuestFacts, translate: TranslateField, { labels }: Strings): Field[] {
  const { config, guest } = facts
  const { memoryMiB, minMemoryMiB } = parseConfig(config)
  const memory = formatSize(memoryMiB * MiB)
  const minMemory = formatSize(minMemoryMiB * MiB)
  const ostype = config.ostype ?? (guest.kind === 'qemu' ? 'other' : 'unmanaged')
  return [
    { name: labels.cpu, value: describeCores(facts, translate) },
    { name: labels.memory, value: minMemory === memory ? memory : translate('memory', { memory, least: minMemory }) },
    { name: translate('system'), value: nameOsType(ostype) },
  ]
}

function describeCores({ config, guest, nodes }: GuestFacts, translate: TranslateField): string {
  const { cores, sockets } = parseConfig(config)
  if (cores === 'all')
    return translate('allCores', { cores: nodes.find(({ name }) => name === guest.node)?.cpus || '?' })
  return sockets === 1 ? translate('cores', { cores }) : translate('sockets', { sockets, cores })
}

function nicField(
  { key, model, mac = '', bridge = '-', vlan, isConnected, options }: Nic,
  translate: TranslateField,
): Field {
  // A container's card has an interface name, such as `eth0`, which we show instead of the model.
  let value = translate('nic', { model: options.name ?? model, mac, bridge })
  if (vlan !== undefined) value += translate('tag', { tag: vlan })
  if (!isConnected) value += translate('linkDown')
  return { name: translate('network', { key }), value }
}

function driveField(drive: Drive, vmid: number, translate: TranslateField): Field {
  const { key, options } = drive
  if (drive.kind === 'unused') return { name: key, value: translate('unused', { volid: drive.volid, vmid, key }) }
  if (drive.kind === 'cloud-init') return { name: `Cloud-init ${key}`, value: drive.volid }
  if (drive.kind === 'cdrom') {
    const disc = drive.disc === 'cdrom' ? translate('hostDrive') : drive.disc
    return {
      name: translate('drive', { key }),
      value: disc === 'none' ? translate('empty') : translate('toEject', { disc, vmid, key }),
    }
  }
  const source = describeDrive(drive)
  return {
    name: translate(drive.kind === 'bind-mount' ? 'bindMount' : 'disk', { key }),
    value: options.mp === undefined ? source : translate('mounted', { source, path: options.mp }),
  }
}
