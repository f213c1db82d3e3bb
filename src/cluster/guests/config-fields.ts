/** A guest's configuration as fields of the card of `vm show`. Their texts are those of the command. */

import { type Field, optionalField } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import { formatSize, MiB } from '../../core/values/args.ts'
import type { Drive } from './config/drives.ts'
import type { Nic } from './config/nics.ts'
import { parseConfig } from './config/parse.ts'
import { describeStartup } from './config/start-order.ts'
import { nameOsType } from './create/os-types.ts'
import { describeDrive } from './disks/disks.ts'
import { type GuestFacts, hasAgent } from './guest.ts'
import type { WithWords } from './guest-command.ts'

type Context = WithWords<string>
type Say = Context['say']

export function describeConfig({ say, services, asker }: Context, facts: GuestFacts): Field[] {
  const words = services.words[asker.language]
  const { yes, no } = words.say
  const { guest, config } = facts
  const { nics, drives, devices, startsOnBoot, isProtected, tags } = parseConfig(config)

  return [
    ...describeHardware(facts, say, words),
    ...nics.map((nic) => nicField(nic, say)),
    ...drives.map((drive) => driveField(drive, guest.vmid, say)),
    ...devices.map(({ key }) => ({ name: key, value: config[key]! })),
    ...optionalField(say('agent'), guest.kind === 'qemu' && say(hasAgent(facts) ? 'agentOn' : 'agentOff')),
    { name: say('start'), value: startsOnBoot ? yes : no },
    ...optionalField(say('startup'), describeStartup(config.startup, asker.language)),
    ...optionalField(say('protection'), isProtected && yes),
    ...optionalField(say('tags'), tags.join(', ')),
    ...optionalField(say('pool'), guest.pool),
  ]
}

function describeHardware(facts: GuestFacts, say: Say, { labels }: Words): Field[] {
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
