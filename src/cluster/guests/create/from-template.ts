/**
 * Plans the creation of a VM from a template, as in `vm create web1 template:debian cores:4`. Nothing is changed here:
 * the plan is shown to the user, and the `vm-from-template` worker then carries it out.
 *
 * Proxmox's clone request accepts no hardware settings, so the job first clones the template and then changes the
 * clone: its cores and memory, its first network interface (NIC), the size of its system disk, and the user, SSH key
 * and address that cloud-init applies on first boot. Anything that the job's payload doesn't specify stays as it is in
 * the template.
 */

import { z } from 'zod'
import { type Plan, planJob } from '../../../core/command.ts'
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { shellOptions } from '../../../core/shell.ts'
import { type DiskArgument, formatSize, MiB } from '../../../core/values/args.ts'
import type { JobRequest } from '../../../core/worker.ts'
import type { GuestNetwork } from '../../../proxmox/port.ts'
import { checkAddresses } from '../address-check.ts'
import { parseOptions, printOptions } from '../config/grammar.ts'
import { type Nic, parseFixedAddresses } from '../config/nics.ts'
import { parseConfig } from '../config/parse.ts'
import { lifetimeField } from '../expiry/expiry.ts'
import { type GuestFacts, readGuest } from '../guest.ts'
import type { WithStrings } from '../guest-command.ts'
import { addressOptions, chooseConnection, describeNic, printNewNic, refuseUnfitBridge } from '../network.ts'
import { formatTags } from '../tags.ts'
import { chooseNode, warnOfLowMemory } from './choose-node.ts'
import { pickStorage } from './choose-storage.ts'
import { shellNextVmid } from './choose-vmid.ts'
import { ClonePayload } from './clone-guest.ts'
import { describeClearedOnboot, nodesForClone, planClone, warnOfInheritedAddresses } from './clone-plan.ts'
import type { CloneContext } from './clone-refusals.ts'
import { readClosedNodes } from './closed-nodes.ts'
import { describeSshKeys, parseSshKeys, requireCloudInit } from './cloud-init.ts'
import { checkRoom, withRoomWarnings } from './creation-checks.ts'
import type { NewGuestArgs } from './new-guest.ts'
import { createNetworkTest, warnOfUnfitCards } from './node-networks.ts'
import { readCurrentWork } from './placement.ts'

/** The payload of the `vm-from-template` worker: the clone to create, plus the changes to make to it. */
export const TemplatePayload = ClonePayload.extend({
  /** The configuration keys to change, with their new values. */
  settings: z.record(z.string(), z.string()),
  nic: z.object({ key: z.string(), bridge: z.string(), vlan: z.int().optional() }).optional(),
  resize: z.object({ disk: z.string(), bytes: z.number() }).optional(),
  start: z.boolean(),
  /** Whether the VM has a guest agent. Without one, we can't find out which address it got from DHCP. */
  hasAgent: z.boolean(),
  /** The VM's static IP address, without the prefix length. */
  address: z.string().optional(),
  /** The user who can log in with an SSH key. */
  user: z.string().optional(),
})
export type TemplatePayload = z.output<typeof TemplatePayload>

interface TemplateArgs extends NewGuestArgs {
  cores?: number | undefined
  memory?: number | undefined
  disk?: DiskArgument | undefined
  user?: string | undefined
}

/** The errors that `planFromTemplate` can throw. A command that calls it must include them in its own errors. */
export const templateErrors = defineTexts({
  en: {
    'not-a-vm-template': {
      says: '{source} is not a VM template. It can be cloned as it is.',
      hint: 'vm clone {source} name:{new}',
    },
    'smaller-than-template': {
      says: 'The disk of {source} has {size}, and a disk cannot shrink.',
      hint: 'Leave out disk:, or give a larger size.',
    },
    'template-without-disk': { says: '{source} has no disk that could grow.', hint: 'Leave out disk:.' },
  },
  es: {
    'not-a-vm-template': '{source} no es una plantilla de VM. Se puede clonar tal como está.',
    'smaller-than-template': {
      says: 'El disco de {source} tiene {size}, y un disco no se puede reducir.',
      hint: 'Omite disk:, o indica un tamaño mayor.',
    },
    'template-without-disk': { says: '{source} no tiene ningún disco que ampliar.', hint: 'Omite disk:.' },
  },
})
const templateError = createErrorFactory(templateErrors.en)

type Context = CloneContext &
  WithStrings<'title' | 'running' | 'clickTemplate', 'name' | 'node' | 'source', TemplateArgs>

const minMemoryMiB = 16

type Settings = TemplatePayload['settings']

/**
 * Validates the user's arguments against the template, chooses a node, and returns the plan for the new VM.
 * @param worker the `vm-from-template` worker
 * @throws UserError `not-a-vm-template`, `smaller-than-template`, `no-cloud-init`, or any error of `planClone`
 */
export async function planFromTemplate(
  context: Context,
  typedTemplate: string,
  worker: { job(order: TemplatePayload): JobRequest },
): Promise<Plan> {
  const { args, proxmox, cluster, translate, strings, signal } = context
  const template = await readGuest(proxmox, typedTemplate, cluster, signal, args.node)
  if (template.guest.kind !== 'qemu' || !template.guest.template) {
    throw templateError('not-a-vm-template', { source: template.called, new: args.name })
  }

  const settings = { ...planSizeSettings(args, template), ...planCloudInitSettings(args, template) }
  const tags = await formatTags(proxmox, args.tags, signal)
  if (tags) settings.tags = tags

  const storage = args.disk?.storage ?? args.storage
  const [closed, work] = await Promise.all([readClosedNodes(context, template.nodes), readCurrentWork(context)])
  // Choose the node. Don't rule out a node that the user specified, so that `planClone` can explain why it won't work.
  const eligible = args.node === undefined ? nodesForClone(template, storage) : template.nodes
  const placementOptions = { given: args.node, eligible, cluster, closed, work }
  const otherNics = listOtherNics(template)
  const hasNetworks = createNetworkTest(context, (networks) => [chooseFirstNic(args, template, networks), ...otherNics])
  const required = { ...calculateSizes(template, settings), hasNetworks }
  const { node: chosenNode, placement } = await chooseNode(proxmox, template, required, placementOptions)
  const node = placement.nodes[0]!
  const clone = await planClone(context, template, { ...args, node, storage }, { closed, placement })
  clone.plan.warnings.push(...warnOfLowMemory(chosenNode, required.memoryBytes, strings))

  // Build the job's payload. `config` is the configuration that the new VM will have.
  const config = { ...template.config, ...settings }
  // A custom cloud-init file for `user` overrides `ciuser` and `sshkeys`, so we then don't know who can log in.
  const hasUserSnippet = parseConfig(config).snippets.some(({ part }) => part === 'user')
  const nic = await planNic(context, template, node)
  const { resize, roomWarnings = [] } = await planResize(context, template, node)
  const order: TemplatePayload = {
    ...clone.order,
    lifetime: args.for,
    settings,
    nic,
    resize,
    start: args.start ?? true,
    hasAgent: parseConfig(config).isAgentEnabled,
    address: args.ip === 'dhcp' ? undefined : args.ip?.split('/')[0],
    // Only name a user if there is an SSH key to log in with.
    user: hasUserSnippet ? undefined : config.sshkeys && config.ciuser,
  }

  // Describe the VM for the user, with warnings about its addresses and networks.
  if (order.nic) config[order.nic.key] = printOptions({ bridge: order.nic.bridge, tag: order.nic.vlan })
  const addresses = parseFixedAddresses(config)
  const inherited = addresses.filter(({ cidr }) => cidr !== args.ip)
  // A VM that keeps a static address of its template shares it with the template's other clones, so it must not start
  // at boot.
  const clearsOnboot = inherited.length > 0 && parseConfig(config).startsOnBoot
  if (clearsOnboot) order.settings.onboot = '0'

  const fields = [
    ...clone.plan.fields,
    ...describeOrder(order, template, strings),
    ...warnOfInheritedAddresses(inherited, strings),
    ...(await warnOfUnfitCards(context, node, otherNics)),
  ]
  if (clearsOnboot) fields.push(...describeClearedOnboot(template, strings))
  const change = { addresses, isRunningAfter: order.start, before: template.config }

  const values = { name: args.name, node, source: template.guest.name }
  return planJob(worker.job(order), {
    // `checkAddresses` adds a warning to the plan if a static IP address is already in use.
    ...(await checkAddresses(context, { ...withRoomWarnings(clone.plan, roomWarnings), fields }, change)),
    title: translate('title', values),
    running: translate('running', values),
    explain: {
      shell: [clone.shellLine, ...listShellLinesAfterClone(order, template)],
      clicks: [translate('clickTemplate', values)],
    },
  })
}

function planSizeSettings({ cores, memory }: TemplateArgs, { config }: GuestFacts): Settings {
  const settings: Settings = {}
  if (cores !== undefined) {
    settings.cores = String(cores)
    // Proxmox multiplies `cores` by `sockets`, so use one socket to get exactly the requested number.
    settings.sockets = '1'
    // `vcpus` is how many of the cores are plugged in, and must not exceed them.
    if (config.vcpus !== undefined) settings.vcpus = String(cores)
  }
  if (memory === undefined) return settings

  const memoryMiB = Math.floor(memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  settings.memory = String(memoryMiB)
  // `balloon` is the VM's minimum memory, which must not exceed the new maximum.
  if (Number(config.balloon) > memoryMiB) settings.balloon = settings.memory
  return settings
}

const findFirstNicKey = ({ config }: GuestFacts): string => parseConfig(config).nics[0]?.key ?? 'net0'
const listOtherNics = ({ config }: GuestFacts): Nic[] => parseConfig(config).nics.slice(1)
const findAddressKey = (template: GuestFacts): string => findFirstNicKey(template).replace('net', 'ipconfig')

/** Returns the cloud-init keys to set. Throws if the user gave a setting that wouldn't reach the VM. */
function planCloudInitSettings(args: TemplateArgs, template: GuestFacts): Settings {
  const { user, key, ip, gateway, dns } = args
  if (user !== undefined || key !== undefined) requireCloudInit(template, 'user')
  if ([ip, gateway, dns].some((value) => value !== undefined)) requireCloudInit(template, 'network')
  if (!parseConfig(template.config).cloudInit) return {}

  const addressKey = findAddressKey(template)
  const inherited = parseOptions(template.config[addressKey])
  // Default to DHCP instead of the template's static address, which all of its clones would otherwise share.
  const address = addressOptions({ ip: ip ?? 'dhcp', gateway }, inherited)

  const settings: Settings = { [addressKey]: printOptions({ ...inherited, ...address }) }
  if (user !== undefined) settings.ciuser = user
  if (key !== undefined) settings.sshkeys = encodeURIComponent(parseSshKeys(key))
  if (dns !== undefined) settings.nameserver = dns
  return settings
}

export function calculateSizes({ config }: GuestFacts, settings: Settings): { cores: number; memoryBytes: number } {
  const { cores, sockets, memoryMiB } = parseConfig({ ...config, ...settings })
  return { cores: Number(cores) * sockets, memoryBytes: memoryMiB * MiB }
}

type NicSettings = NonNullable<TemplatePayload['nic']>

/** Returns the bridge and VLAN for the VM's first NIC, given the node's networks. Defaults to the template's. */
function chooseFirstNic({ bridge, vlan }: TemplateArgs, template: GuestFacts, networks: GuestNetwork[]): NicSettings {
  const key = findFirstNicKey(template)
  const inherited = parseOptions(template.config[key])

  // Drop the template's VLAN tag if the user chose a network that accepts no tags, such as a vnet with its own VLAN.
  const dropsTag = networks.some(({ name, takesVlans }) => name === bridge && !takesVlans)
  const inheritedVlan = dropsTag ? undefined : Number(inherited.tag)
  return { key, ...chooseConnection(networks, { bridge: bridge ?? inherited.bridge, vlan: vlan ?? inheritedVlan }) }
}

/**
 * Checks that the node has the networks that the VM needs, including those inherited from the template. Returns the new
 * settings of the first NIC, or `undefined` if it stays as it is.
 * @throws UserError `unknown-bridge`, `vlan-not-allowed`
 */
async function planNic(
  { args, proxmox, signal }: Context,
  template: GuestFacts,
  node: string,
): Promise<NicSettings | undefined> {
  const networks = await proxmox.guestNetworks(node, { signal })
  const firstNic = chooseFirstNic(args, template, networks)
  // The other NICs only have to fit if the VM is started right away. Otherwise the caller just warns about them.
  const neededNics = args.start === false ? [firstNic] : [firstNic, ...listOtherNics(template)]
  // Skip the check if the list is empty, because Proxmox hides all bridges from a token without `SDN.Audit`.
  if (networks.length > 0) for (const nic of neededNics) refuseUnfitBridge(networks, node, nic)

  const keepsTemplateNic = [args.bridge, args.vlan, args.ip].every((value) => value === undefined)
  return keepsTemplateNic ? undefined : firstNic
}

async function planResize(
  context: Context,
  { config, called, storages }: GuestFacts,
  node: string,
): Promise<{ resize?: TemplatePayload['resize']; roomWarnings?: string[] }> {
  const { disk, storage } = context.args
  if (disk === undefined) return {}

  const { systemDisk } = parseConfig(config)
  if (!systemDisk) throw templateError('template-without-disk', { source: called })
  const { key, bytes = 0 } = systemDisk
  if (disk.bytes < bytes) throw templateError('smaller-than-template', { source: called, size: formatSize(bytes) })

  const entry = pickStorage(storages, node, { storage: storage ?? disk.storage ?? systemDisk.storage, disk })
  const roomWarnings = await checkRoom(context, entry, { bytes: disk.bytes, kind: 'qemu' })
  return { resize: { disk: key, bytes: disk.bytes }, roomWarnings }
}

function describeOrder(
  { settings, nic, resize, lifetime }: TemplatePayload,
  template: GuestFacts,
  strings: Strings,
): Field[] {
  const { cores, memoryBytes } = calculateSizes(template, settings)
  const { systemDisk, tags } = parseConfig({ ...template.config, ...settings })
  const diskBytes = resize?.bytes ?? systemDisk?.bytes
  const nicOptions = nic
    ? printOptions({ bridge: nic.bridge, tag: nic.vlan })
    : template.config[findFirstNicKey(template)]
  const ipOptions = settings[findAddressKey(template)]

  return [
    { name: strings.guests.cores, value: String(cores) },
    { name: strings.labels.memory, value: formatSize(memoryBytes) },
    ...optionalField(strings.guests.disk, diskBytes && formatSize(diskBytes)),
    { name: strings.guests.network, value: describeNic([nicOptions, ipOptions].join(), strings) },
    ...optionalField(strings.guests.sshKey, settings.sshkeys && describeSshKeys(decodeURIComponent(settings.sshkeys))),
    ...optionalField(strings.guests.tags, tags.join(', ')),
    ...lifetimeField(lifetime, strings),
  ]
}

/** Returns the `qm` commands that are equivalent to the job's steps after the clone, for `--explain`. */
function listShellLinesAfterClone(order: TemplatePayload, { config }: GuestFacts): string[] {
  const { nic, resize, vmid = shellNextVmid } = order
  const settings = { ...order.settings }
  // `qm set` takes the keys as a file name.
  if (settings.sshkeys) settings.sshkeys = 'FILE'
  if (nic) {
    // Drop the template's MAC address, so that Proxmox generates a new one.
    const withoutMac = (config[nic.key] ?? printNewNic('qemu', nic.key, config)).replace(/=(?:\w\w:){5}\w\w/, '')
    settings[nic.key] = printOptions({ ...parseOptions(withoutMac), bridge: nic.bridge, tag: nic.vlan })
  }

  const lines: string[] = []
  if (Object.keys(settings).length > 0) lines.push(`qm set ${vmid} ${shellOptions(settings)}`)
  if (resize) lines.push(`qm resize ${vmid} ${resize.disk} ${Math.ceil(resize.bytes / MiB)}M`)
  if (order.start) lines.push(`qm start ${vmid}`)
  return lines.map((line) => `${line}   # ${order.node}`)
}
