/**
 * Converts the arguments of `vm set` into changes to a guest's configuration.
 *
 * What the user types differs from what Proxmox stores: `memory:4G` becomes `memory: 4096`, and `boot:scsi0,net0`
 * becomes `boot: order=scsi0;net0`. For each argument, the table in `createFormats` defines the configuration key, that
 * conversion, and how to display the stored value.
 *
 * Proxmox accepts some values that would later prevent the guest from starting, such as more cores than its node has,
 * so we reject those here.
 */

import { unescape as decodeUrlText } from 'node:querystring'
import type { z } from 'zod'
import type { CommonPlanContext } from '../../../core/command.ts'
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { defineTexts, type Language } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { arg, formatSize, MiB, parseSize } from '../../../core/values/args.ts'
import { parseBoolean } from '../../../core/values/boolean.ts'
import { isOn, parseList, parseOptions, printOptions } from '../config/grammar.ts'
import { parseConfig } from '../config/parse.ts'
import { changeStartup, describeStartup, startupErrors } from '../config/start-order.ts'
import type { ConfigChange } from '../config-change.ts'
import type { ConfigKey } from '../config-permissions.ts'
import { isLargeEnough } from '../create/choose-node.ts'
import { describeSshKeys, parseSshKeys, requireCloudInit } from '../create/cloud-init.ts'
import { type GuestFacts, nameKey } from '../guest.ts'
import { formatTags } from '../tags.ts'
import { checkNotes, describeNotes, notesErrors, replaceNotes } from './notes.ts'

export const settingArgs = {
  cores: arg.integer({ min: 1, max: 512 }).optional(),
  // A number without a unit means MiB. The parsed value is in bytes.
  memory: arg.size({ bare: 'M' }).optional(),
  // The minimum memory: the node may reclaim a running VM's memory down to this size ("ballooning").
  balloon: arg.word().optional(),
  name: arg.name().optional(),
  tags: arg.tags().optional(),
  onboot: arg.boolean().optional(),
  // A list of devices, such as `scsi0,net0`, which has the same syntax as a list of tags.
  boot: arg.tags().optional(),
  agent: arg.boolean().optional(),
  cpu: arg.word().optional(),
  protection: arg.boolean().optional(),
  // The login user and public SSH key that cloud-init sets up.
  user: arg.word().optional(),
  key: arg.text().optional(),
  startup: arg.text({ longest: 60 }).optional(),
  notes: arg.text().optional(),
}
export type Settings = z.output<z.ZodObject<typeof settingArgs>>
type SettingChange = Omit<ConfigChange, 'label'> & { setting: keyof Settings }

/** Every configuration key that `vm set` can change. The command's required privileges are derived from these. */
export const settingKeys = [
  'cores',
  'memory',
  'balloon',
  'name',
  'hostname',
  'tags',
  'onboot',
  'boot',
  'agent',
  'cpu',
  'protection',
  'ciuser',
  'sshkeys',
  'startup',
  'description',
] as const satisfies readonly ConfigKey[]

export const settingErrors = defineTexts({
  en: {
    'larger-than-node': {
      says: 'Node {node} has only {cores} cores and {memory} of memory: the guest could not start.',
      hint: 'node list',
    },
    'unknown-boot-device': { says: 'The VM has no device {given}. It has: {devices}.', hint: 'vm show {vmid}' },
    ...startupErrors.en,
    ...notesErrors.en,
    'startup-outside-pools': {
      says: 'The start order also delays guests outside your pools. Ask somebody whose role is not limited to pools.',
      hint: 'help vm set',
    },
  },
  es: {
    'larger-than-node': 'El nodo {node} solo tiene {cores} núcleos y {memory} de memoria: el guest no podría iniciar.',
    'unknown-boot-device': 'La VM no tiene el dispositivo {given}. Tiene: {devices}.',
    ...startupErrors.es,
    ...notesErrors.es,
    'startup-outside-pools':
      'El orden de inicio también retrasa guests fuera de tus pools. Pídeselo a alguien cuyo rol no esté limitado a pools.',
  },
})
const settingError = createErrorFactory(settingErrors.en)

/** How a setting is stored in the configuration and shown to the user. */
interface SettingFormat<Typed> {
  key: (typeof settingKeys)[number]
  toStored(typed: Typed): string | number | undefined
  /** Formats the stored value for display. If omitted, the value is shown as it is stored. */
  describe?(stored: string | undefined): string | undefined
}
type SettingFormats = { [Name in keyof Required<Settings>]: SettingFormat<NonNullable<Settings[Name]>> }

const minMemoryBytes = 16 * MiB
const vmOnlySettings = ['balloon', 'boot', 'agent', 'cpu', 'user', 'key'] as const

const parseBootDevices = (list: string) => [...new Set(parseList(list.toLowerCase()))]

/**
 * Validates the given settings and returns a configuration change for each. Other options in the same key, such as CPU
 * flags, are kept.
 * @throws UserError if the guest doesn't support a setting, or couldn't start with it
 */
export async function planSettingChanges(
  { proxmox, signal, strings, caller }: CommonPlanContext,
  facts: GuestFacts,
  settings: Settings,
): Promise<SettingChange[]> {
  // The start order and its delays affect other users' guests, so a role limited to pools may not set it. Proxmox
  // restricts it for the same reason.
  if (settings.startup !== undefined && caller.pools !== undefined) throw settingError('startup-outside-pools')

  checkSettingFormats(settings)
  refuseUnsupportedSettings(facts, settings)
  refuseUnusableSizes(facts, settings)
  refuseUnknownBootDevice(facts, settings)

  const storedTags = await formatTags(proxmox, settings.tags, signal)
  const formats = createFormats(facts, storedTags, strings, caller.language)

  const changes: SettingChange[] = []
  for (const setting of Object.keys(formats) as (keyof Settings)[]) {
    const typed = settings[setting]
    if (typed === undefined) continue

    const { key, toStored, describe = (stored) => stored }: SettingFormat<typeof typed> = formats[setting]
    const value = toStored(typed)?.toString()
    changes.push({ setting, key, value, before: describe(facts.config[key]) || '-', after: describe(value) || '-' })
  }
  return changes
}

/** Throws a `UserError` if `startup`, `balloon` or `notes` is unusable. Their schemas accept them as plain text. */
export function checkSettingFormats({ startup, balloon, notes }: Settings): void {
  if (notes !== undefined) checkNotes(notes)
  // Both calls are only made for the errors that they throw.
  if (startup !== undefined) changeStartup(undefined, startup)
  if (balloon !== undefined) parseBalloonMiB(balloon)
}

/** Returns the format of each setting. Changes are shown to the user in this order. */
function createFormats(
  { config, guest }: GuestFacts,
  storedTags: string | undefined,
  { common }: Strings,
  language: Language,
): SettingFormats {
  const describeSwitch = (stored: string | undefined) => (isOn(stored) ? common.yes : common.no)
  // Replaces one option and keeps the others, such as the `cputype` in `host,flags=+aes`.
  const replaceMainOption = (key: string, mainKey: string, value: string | number) =>
    printOptions({ ...parseOptions(config[key], mainKey), [mainKey]: value }, mainKey)

  return {
    cores: {
      key: 'cores',
      toStored: String,
      // If `cores` isn't set, a VM has one core and a container may use all of the node's.
      describe: (cores) => cores ?? (guest.kind === 'qemu' ? '1' : undefined),
    },
    memory: {
      key: 'memory',
      toStored: (bytes) => Math.floor(bytes / MiB),
      describe: (memory = '') => formatSize(parseConfig({ memory }).memoryMiB * MiB),
    },
    balloon: { key: 'balloon', toStored: parseBalloonMiB, describe: describeBalloon },
    name: { key: nameKey(guest.kind), toStored: String },
    // The caller has already converted the tags, because that can take a request to Proxmox.
    tags: { key: 'tags', toStored: () => storedTags, describe: (tags) => parseList(tags).join(', ') },
    onboot: { key: 'onboot', toStored: Number, describe: describeSwitch },
    startup: {
      key: 'startup',
      toStored: (typed) => changeStartup(config.startup, typed),
      describe: (startup) => describeStartup(startup, language),
    },
    boot: {
      key: 'boot',
      toStored: (devices) => `order=${parseBootDevices(devices).join(';')}`,
      describe: (boot = '') => parseConfig({ boot }).bootOrder.join(', '),
    },
    agent: {
      key: 'agent',
      toStored: (isEnabled) => replaceMainOption('agent', 'enabled', Number(isEnabled)),
      describe: (agent) => describeSwitch(parseOptions(agent, 'enabled').enabled),
    },
    cpu: {
      key: 'cpu',
      toStored: (type) => replaceMainOption('cpu', 'cputype', type),
      describe: (cpu = '') => parseConfig({ cpu }).cpuType,
    },
    protection: { key: 'protection', toStored: Number, describe: describeSwitch },
    user: { key: 'ciuser', toStored: String },
    key: {
      key: 'sshkeys',
      toStored: (keys) => encodeURIComponent(parseSshKeys(keys)),
      describe: (keys = '') => describeSshKeys(decodeUrlText(keys)),
    },
    notes: {
      key: 'description',
      toStored: (typed) => replaceNotes(config.description, typed),
      describe: (description) => describeNotes(description, language),
    },
  }
}

function describeBalloon(storedMiB: string | undefined): string {
  if (storedMiB === undefined) return '-'
  return storedMiB === '0' ? 'off' : formatSize(Number(storedMiB) * MiB)
}

/** Parses a size, or `off`, into MiB. A result of 0 turns ballooning off. Throws `bad-argument` if it is invalid. */
function parseBalloonMiB(typed: string): number {
  const bytes = parseBoolean(typed) === false ? 0 : parseSize(typed, 'M')
  if (bytes === undefined) throw new UserError('bad-argument', { arg: 'balloon', given: typed, kind: 'size' })
  return Math.floor(bytes / MiB)
}

function refuseUnsupportedSettings(facts: GuestFacts, settings: Settings): void {
  if (facts.guest.kind === 'lxc') {
    const vmOnlySetting = vmOnlySettings.find((name) => settings[name] !== undefined)
    if (vmOnlySetting) throw new UserError('not-for-containers', { arg: vmOnlySetting })
  }
  if (settings.user !== undefined || settings.key !== undefined) requireCloudInit(facts, 'user')
}

/** Throws if the memory is below 16 MiB or below `balloon`, or if the node has too few cores or too little memory. */
function refuseUnusableSizes({ guest, config, nodes }: GuestFacts, { cores = 0, memory, balloon }: Settings): void {
  if (memory !== undefined && memory < minMemoryBytes) throw new UserError('too-little-memory')

  const { sockets, memoryMiB } = parseConfig(config)
  const node = nodes.find(({ name }) => name === guest.node)!
  if (!isLargeEnough(node, { cores: cores * sockets, memoryBytes: memory ?? 0 })) {
    throw settingError('larger-than-node', { node: guest.node, cores: node.cpus, memoryBytes: node.maxMemory })
  }

  const balloonBytes = parseBalloonMiB(balloon ?? config.balloon ?? '0') * MiB
  const memoryBytes = memory ?? memoryMiB * MiB
  if (balloonBytes > memoryBytes) throw new UserError('balloon-too-large', { vmid: guest.vmid })
}

function refuseUnknownBootDevice({ guest, config }: GuestFacts, { boot = '' }: Settings): void {
  const { drives, nics } = parseConfig(config)
  const attachedDrives = drives.filter(({ kind }) => kind !== 'unused')
  const devices = [...attachedDrives, ...nics].map(({ key }) => key)

  const unknownDevice = parseBootDevices(boot).find((device) => !devices.includes(device))
  if (unknownDevice === undefined) return
  throw settingError('unknown-boot-device', { given: unknownDevice, devices: devices.join(', '), vmid: guest.vmid })
}
