import { unescape as decodeUrlText } from 'node:querystring'
import type { z } from 'zod'
import { arg, formatSize, MiB, parseSize } from '../../core/args.ts'
import { Refused } from '../../core/errors.ts'
import { parseBoolean } from '../../core/parsing/values/boolean.ts'
import { isOn, parseList, parseOptions, printOptions } from './config/grammar.ts'
import { parseConfig } from './config/parse.ts'
import type { ConfigChange } from './config-change.ts'
import { isLargeEnough } from './create/choose-node.ts'
import { describeSshKeys, parseSshKeys, requireCloudInit } from './create/cloud-init.ts'
import { type GuestFacts, nameKey } from './guest.ts'
import type { WithWords } from './guest-command.ts'
import { formatTags } from './tags.ts'

/** The arguments of `vm set`. */
export const settingArgs = {
  cores: arg.integer({ min: 1, max: 512 }).optional(),
  memory: arg.size({ bare: 'M' }).optional(),
  balloon: arg.word().optional(),
  name: arg.name().optional(),
  tags: arg.tags().optional(),
  onboot: arg.boolean().optional(),
  boot: arg.tags().optional(),
  agent: arg.boolean().optional(),
  cpu: arg.word().optional(),
  protection: arg.boolean().optional(),
  user: arg.word().optional(),
  key: arg.text().optional(),
}
type Settings = z.output<z.ZodObject<typeof settingArgs>>
type SettingChange = Omit<ConfigChange, 'label'> & { setting: keyof Settings }

const vmOnly = ['balloon', 'boot', 'agent', 'cpu', 'user', 'key'] as const

const splitList = (list: string) => [...new Set(parseList(list.toLowerCase()))]

/**
 * The change of the configuration for each setting that was given. Other options in the same key stay, such as CPU flags.
 * @throws Refused if the guest cannot have a setting, or could not start with it
 */
export async function settingChanges(
  { proxmox, signal, services, asker }: WithWords<never>,
  facts: GuestFacts,
  settings: Settings,
): Promise<SettingChange[]> {
  const { say } = services.words[asker.language]
  refuseUnfit(facts, settings)
  const { config, guest } = facts
  const changes: SettingChange[] = []
  const yesOrNo = (value: string | undefined) => (isOn(value) ? say.yes : say.no)
  const size = (mib: string | undefined) =>
    mib === undefined ? '-' : mib === '0' ? 'off' : formatSize(Number(mib) * MiB)
  const withOption = (key: string, mainKey: string, value: string | number) =>
    printOptions({ ...parseOptions(config[key], mainKey), [mainKey]: value }, mainKey)

  /** `print` makes the value for Proxmox of what was typed, and `show` the text for the card of such a value. */
  function add<S extends keyof Settings>(
    setting: S,
    print: (typed: NonNullable<Settings[S]>) => string | number | undefined,
    show: (value: string | undefined) => string | undefined = (value) => value,
    key: string = setting,
  ): void {
    const typed = settings[setting]
    if (typed === undefined) return
    const value = print(typed)?.toString()
    changes.push({ setting, key, value, before: show(config[key]) || '-', after: show(value) || '-' })
  }

  // By default a container may use all cores.
  add('cores', String, (cores) => cores ?? (guest.kind === 'qemu' ? '1' : undefined))
  add(
    'memory',
    (bytes) => Math.floor(bytes / MiB),
    (memory = '') => formatSize(parseConfig({ memory }).memoryMiB * MiB),
  )
  add('balloon', balloonMiB, size)
  add('name', String, undefined, nameKey(guest.kind))
  const storedTags = await formatTags(proxmox, settings.tags, signal)
  add(
    'tags',
    () => storedTags,
    (tags) => parseList(tags).join(', '),
  )
  add('onboot', Number, yesOrNo)
  add(
    'boot',
    (devices) => `order=${splitList(devices).join(';')}`,
    (boot = '') => parseConfig({ boot }).bootOrder.join(', '),
  )
  add(
    'agent',
    (isEnabled) => withOption('agent', 'enabled', Number(isEnabled)),
    (agent) => yesOrNo(parseOptions(agent, 'enabled').enabled),
  )
  add(
    'cpu',
    (type) => withOption('cpu', 'cputype', type),
    (cpu = '') => parseConfig({ cpu }).cpuType,
  )
  add('protection', Number, yesOrNo)
  add('user', String, undefined, 'ciuser')
  add(
    'key',
    (keys) => encodeURIComponent(parseSshKeys(keys)),
    (keys = '') => describeSshKeys(decodeUrlText(keys)),
    'sshkeys',
  )
  return changes
}

/** 0 switches ballooning off. @throws Refused `bad-argument` */
function balloonMiB(typed: string): number {
  const bytes = parseBoolean(typed) === false ? 0 : parseSize(typed, 'M')
  if (bytes === undefined) throw new Refused('bad-argument', { arg: 'balloon', given: typed, kind: 'size' })
  return Math.floor(bytes / MiB)
}

function refuseUnfit(facts: GuestFacts, settings: Settings): void {
  const { guest, config, nodes } = facts
  const { vmid, node } = guest
  const { sockets, memoryMiB, drives, nics } = parseConfig(config)
  const { cores = 0, memory, balloon = config.balloon ?? '0', boot = '' } = settings
  const misplaced = guest.kind === 'lxc' && vmOnly.find((name) => settings[name] !== undefined)
  if (misplaced) throw new Refused('not-for-containers', { arg: misplaced })
  if (settings.user !== undefined || settings.key !== undefined) requireCloudInit(facts)
  if (memory !== undefined && memory < 16 * MiB) throw new Refused('too-little-memory')
  const host = nodes.find(({ name }) => name === node)!
  if (!isLargeEnough(host, { cores: cores * sockets, memoryBytes: memory ?? 0 })) {
    throw new Refused('larger-than-node', { node, cores: host.cpus, memoryBytes: host.maxMemory })
  }
  if (balloonMiB(balloon) * MiB > (memory ?? memoryMiB * MiB)) throw new Refused('balloon-too-large', { vmid })
  const devices = [...drives.filter(({ kind }) => kind !== 'unused'), ...nics].map(({ key }) => key)
  const given = splitList(boot).find((device) => !devices.includes(device))
  if (given !== undefined) throw new Refused('unknown-boot-device', { given, devices: devices.join(', '), vmid })
}
