/**
 * Shows a guest's configuration as the fields of the card (chat message) of `vm show`, whose texts it uses. Terse
 * values such as `virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20` become a model, a MAC address, a bridge and a VLAN.
 */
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
import type { WithStrings } from './guest-command.ts'

type Context = WithStrings<string>
type Translate = Context['translate']

export function describeConfig({ translate, services, caller }: Context, facts: GuestFacts): Field[] {
  const strings = services.strings[caller.language]
  const { yes, no } = strings.common
  const { guest, config } = facts
  const { nics, drives, devices, startsOnBoot, isProtected, tags } = parseConfig(config)

  return [
    ...describeHardware(facts, translate, strings),
    ...nics.map((nic) => nicField(nic, translate)),
    ...drives.map((drive) => driveField(drive, guest.vmid, translate)),
    ...devices.map(({ key }) => ({ name: key, value: config[key]! })),
    ...optionalField(translate('agent'), guest.kind === 'qemu' && translate(hasAgent(facts) ? 'agentOn' : 'agentOff')),
    { name: translate('start'), value: startsOnBoot ? yes : no },
    ...optionalField(translate('startup'), describeStartup(config.startup, caller.language)),
    ...optionalField(translate('protection'), isProtected && yes),
    ...optionalField(translate('tags'), tags.join(', ')),
    ...optionalField(translate('pool'), guest.pool),
  ]
}

function describeHardware(facts: GuestFacts, translate: Translate, { labels }: Strings): Field[] {
  const { config, guest } = facts
  const { memoryMiB, minMemoryMiB } = parseConfig(config)
  const memory = formatSize(memoryMiB * MiB)
  const minMemory = formatSize(minMemoryMiB * MiB)
  const ostype = config.ostype ?? (guest.kind === 'qemu' ? 'other' : 'unmanaged')
  return [
    { name: labels.cpu, value: describeCores(facts, translate) },
    { name: labels.memory, value: minMemory === memory ? memory : translate('memory', { memory, least: minMemory }) },
    { name: translate('system'), value: ostype, short: nameOsType(ostype) },
  ]
}

function describeCores({ config, guest, nodes }: GuestFacts, translate: Translate): string {
  const { cores, sockets } = parseConfig(config)
  if (cores === 'all')
    return translate('allCores', { cores: nodes.find(({ name }) => name === guest.node)?.cpus || '?' })
  return sockets === 1 ? translate('cores', { cores }) : translate('sockets', { sockets, cores })
}

function nicField(
  { key, model, mac = '', bridge = '-', vlan, isConnected, options }: Nic,
  translate: Translate,
): Field {
  let value = translate('nic', { model: options.name ?? model, mac, bridge })
  if (vlan !== undefined) value += translate('tag', { tag: vlan })
  if (!isConnected) value += translate('linkDown')
  return { name: translate('network', { key }), value }
}

function driveField(drive: Drive, vmid: number, translate: Translate): Field {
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
