/**
 * Plans a VM that is made from a template, a guest that cannot run and serves only to be cloned.
 *
 * Proxmox's clone call takes no hardware settings. So the plan is a clone followed by changes: cores and memory, the
 * network card, a larger system disk, and the user, SSH key and address that cloud-init applies at the first start. The
 * job's payload has all of these; whatever it does not name stays as in the template.
 *
 * Nothing is changed here. The worker `vm-from-template` runs the steps.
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
import { addressOptions, chooseConnection, describeNic, refuseUnfitBridge } from '../network.ts'
import { formatTags } from '../tags.ts'
import { chooseNode } from './choose-node.ts'
import { chooseStorage } from './choose-storage.ts'
import { ClonePayload } from './clone-guest.ts'
import { type CloneContext, nodesForClone, planClone, warnOfInheritedAddresses } from './clone-plan.ts'
import { readClosedNodes } from './closed-nodes.ts'
import { describeSshKeys, parseSshKeys, requireCloudInit } from './cloud-init.ts'
import type { NewGuestArgs } from './new-guest.ts'
import { createNetworkTest, warnOfUnfitCards } from './node-networks.ts'
import { readCurrentWork } from './placement.ts'

/** The payload of the worker `vm-from-template`. What it does not name stays as in the template. */
export const TemplatePayload = ClonePayload.extend({
  /** Keys of the configuration with their new values. */
  settings: z.record(z.string(), z.string()),
  nic: z.object({ key: z.string(), bridge: z.string(), vlan: z.int().optional() }).optional(),
  resize: z.object({ disk: z.string(), bytes: z.number() }).optional(),
  start: z.boolean(),
  /** Only a guest agent can report an address from DHCP. */
  hasAgent: z.boolean(),
  /** Its fixed IP address. */
  address: z.string().optional(),
  /** Who can log in with an SSH key. */
  user: z.string().optional(),
})
export type TemplatePayload = z.output<typeof TemplatePayload>

interface TemplateArgs extends NewGuestArgs {
  cores?: number | undefined
  memory?: number | undefined
  disk?: DiskArgument | undefined
  user?: string | undefined
}

/** A command that calls `planFromTemplate` has these among its errors. */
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
    'not-a-vm-template': {
      says: '{source} no es una plantilla de VM. Se puede clonar tal como está.',
      hint: 'vm clone {source} name:{new}',
    },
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
 * The plan of a VM that is a clone of a template, with its own sizes, network and cloud-init settings.
 * @param worker `vm-from-template`
 * @throws UserError `not-a-vm-template`, `smaller-than-template`, `no-cloud-init`, and as `planClone`
 */
export async function planFromTemplate(
  context: Context,
  typedTemplate: string,
  worker: { job(order: TemplatePayload): JobRequest },
): Promise<Plan> {
  const { args, proxmox, cluster, translate, services, caller, signal } = context
  const template = await readGuest(proxmox, typedTemplate, cluster, signal, args.node)
  if (template.guest.kind !== 'qemu' || !template.guest.template) {
    throw templateError('not-a-vm-template', { source: template.called, new: args.name })
  }

  const settings = { ...planSizeSettings(args, template), ...planCloudInitSettings(args, template) }
  const tags = await formatTags(proxmox, args.tags, signal)
  if (tags) settings.tags = tags

  const storage = args.disk?.storage ?? args.storage
  const [closed, work] = await Promise.all([readClosedNodes(context, template.nodes), readCurrentWork(context)])
  // For a node that a person has named, `planClone` says why it cannot take the clone.
  const eligible = args.node === undefined ? nodesForClone(template, storage) : template.nodes
  const limits = { given: args.node, eligible, cluster, closed, work }
  const otherCards = listOtherCards(template)
  const hasNetworks = createNetworkTest(context, (offered) => [chooseFirstCard(args, template, offered), ...otherCards])
  const required = { ...calculateSizes(template, settings), hasNetworks }
  const { placement } = await chooseNode(proxmox, template, required, limits)
  const node = placement.nodes[0]!
  const clone = await planClone(context, template, { ...args, node, storage }, { closed, placement })

  const config = { ...template.config, ...settings }
  const hasUserSnippet = parseConfig(config).snippets.some(({ part }) => part === 'user')
  const order: TemplatePayload = {
    ...clone.order,
    lifetime: args.for,
    settings,
    nic: await planNic(context, template, node),
    resize: planResize(args, template, node),
    start: args.start ?? true,
    hasAgent: parseConfig(config).isAgentEnabled,
    address: args.ip === 'dhcp' ? undefined : args.ip?.split('/')[0],
    user: hasUserSnippet ? undefined : config.sshkeys && config.ciuser,
  }

  if (order.nic) config[order.nic.key] = printOptions({ bridge: order.nic.bridge, tag: order.nic.vlan })
  const addresses = parseFixedAddresses(config)
  const inherited = addresses.filter(({ cidr }) => cidr !== args.ip)
  const strings = services.strings[caller.language]
  const fields = [
    ...clone.plan.fields,
    ...describeOrder(order, template, strings),
    ...warnOfInheritedAddresses(inherited, strings),
    ...(await warnOfUnfitCards(context, node, otherCards)),
  ]
  const change = { addresses, isRunningAfter: order.start, before: template.config }

  const values = { name: args.name, node, source: template.guest.name }
  return planJob(worker.job(order), {
    ...(await checkAddresses(context, { ...clone.plan, fields }, change)),
    title: translate('title', values),
    running: translate('running', values),
    explain: {
      shell: [clone.shellLine, ...listShellLinesAfterClone(order, template)],
      clicks: [translate('clickTemplate', values)],
    },
    chosenNode: node,
  })
}

function planSizeSettings({ cores, memory }: TemplateArgs, { config }: GuestFacts): Settings {
  const settings: Settings = {}
  if (cores !== undefined) {
    settings.cores = String(cores)
    // Proxmox counts cores for each socket.
    settings.sockets = '1'
    if (config.vcpus !== undefined) settings.vcpus = String(cores)
  }
  if (memory === undefined) return settings

  const memoryMiB = Math.floor(memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  settings.memory = String(memoryMiB)
  if (Number(config.balloon) > memoryMiB) settings.balloon = settings.memory
  return settings
}

const findFirstNicKey = ({ config }: GuestFacts): string => parseConfig(config).nics[0]?.key ?? 'net0'
const listOtherCards = ({ config }: GuestFacts): Nic[] => parseConfig(config).nics.slice(1)
const findAddressKey = (template: GuestFacts): string => findFirstNicKey(template).replace('net', 'ipconfig')

function planCloudInitSettings(args: TemplateArgs, template: GuestFacts): Settings {
  const { user, key, ip, gateway, dns } = args
  if (user !== undefined || key !== undefined) requireCloudInit(template, 'user')
  if ([ip, gateway, dns].some((value) => value !== undefined)) requireCloudInit(template, 'network')
  if (!parseConfig(template.config).cloudInit) return {}

  const addressKey = findAddressKey(template)
  const inherited = parseOptions(template.config[addressKey])
  // A fixed address of the template is not inherited, because all its clones would have the same one.
  const address = addressOptions({ ip: ip ?? 'dhcp', gateway }, inherited)

  const settings: Settings = { [addressKey]: printOptions({ ...inherited, ...address }) }
  if (user !== undefined) settings.ciuser = user
  if (key !== undefined) settings.sshkeys = encodeURIComponent(parseSshKeys(key))
  if (dns !== undefined) settings.nameserver = dns
  return settings
}

function calculateSizes({ config }: GuestFacts, settings: Settings): { cores: number; memoryBytes: number } {
  const { cores, sockets, memoryMiB } = parseConfig({ ...config, ...settings })
  return { cores: Number(cores) * sockets, memoryBytes: memoryMiB * MiB }
}

type Card = NonNullable<TemplatePayload['nic']>

/** The first card of the new VM on a node with these networks. */
function chooseFirstCard({ bridge, vlan }: TemplateArgs, template: GuestFacts, networks: GuestNetwork[]): Card {
  const key = findFirstNicKey(template)
  const inherited = parseOptions(template.config[key])

  // The template's tag does not follow the card to a network that takes none, such as a vnet that has its own VLAN.
  const dropsTag = networks.some(({ name, takesVlans }) => name === bridge && !takesVlans)
  const inheritedVlan = dropsTag ? undefined : Number(inherited.tag)
  return { key, ...chooseConnection(networks, { bridge: bridge ?? inherited.bridge, vlan: vlan ?? inheritedVlan }) }
}

/** @throws UserError `unknown-bridge`, `vlan-not-allowed`, also for the cards of the template */
async function planNic(
  { args, proxmox, signal }: Context,
  template: GuestFacts,
  node: string,
): Promise<Card | undefined> {
  const networks = await proxmox.guestNetworks(node, { signal })
  const firstCard = chooseFirstCard(args, template, networks)
  const neededCards = args.start === false ? [firstCard] : [firstCard, ...listOtherCards(template)]
  // Proxmox lists no bridge to a token without SDN.Audit.
  if (networks.length > 0) for (const card of neededCards) refuseUnfitBridge(networks, node, card)

  const keepsCardOfTemplate = [args.bridge, args.vlan, args.ip].every((value) => value === undefined)
  return keepsCardOfTemplate ? undefined : firstCard
}

function planResize(
  { disk, storage }: TemplateArgs,
  { config, called, storages }: GuestFacts,
  node: string,
): TemplatePayload['resize'] {
  if (disk === undefined) return undefined

  const { systemDisk } = parseConfig(config)
  if (!systemDisk) throw templateError('template-without-disk', { source: called })
  const { key, bytes = 0 } = systemDisk
  if (disk.bytes < bytes) throw templateError('smaller-than-template', { source: called, size: formatSize(bytes) })

  // This refuses a storage without room for the larger disk.
  chooseStorage(storages, node, { storage: storage ?? disk.storage ?? systemDisk.storage, disk })
  return { disk: key, bytes: disk.bytes }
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

function listShellLinesAfterClone(order: TemplatePayload, { config }: GuestFacts): string[] {
  const { nic, resize, vmid = 'VMID' } = order
  const settings = { ...order.settings }
  if (settings.sshkeys) settings.sshkeys = 'FILE'
  if (nic) {
    const withoutMac = (config[nic.key] ?? 'virtio').replace(/=(?:\w\w:){5}\w\w/, '')
    settings[nic.key] = printOptions({ ...parseOptions(withoutMac), bridge: nic.bridge, tag: nic.vlan })
  }

  const lines: string[] = []
  if (Object.keys(settings).length > 0) lines.push(`qm set ${vmid} ${shellOptions(settings)}`)
  if (resize) lines.push(`qm resize ${vmid} ${resize.disk} ${Math.ceil(resize.bytes / MiB)}M`)
  if (order.start) lines.push(`qm start ${vmid}`)
  return lines.map((line) => `${line}   # ${order.node}`)
}
