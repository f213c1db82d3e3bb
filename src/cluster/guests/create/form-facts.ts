/**
 * Tells the form of a new VM what its fields offer and default to. Each fact comes from the function that the plan uses
 * for the same decision, so that an empty field gives what the form has stated.
 */
import type { FormContext, FormFacts, StatedDefault } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { readResources } from '../../../core/guests/find.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import { arg, type DiskArgument, GiB, MiB } from '../../../core/values/args.ts'
import type { Resources } from '../../../proxmox/port.ts'
import { nodesWithIso } from '../../storage/iso.ts'
import { parseConfig } from '../config/parse.ts'
import { type GuestFacts, readGuest } from '../guest.ts'
import { storagesFor, suggestStorage } from './choose-storage.ts'
import { nodesForClone } from './clone-plan.ts'
import { requireCloudInit } from './cloud-init.ts'
import { calculateSizes } from './from-template.ts'
import type { Hardware } from './new-guest.ts'

const texts = defineTexts({
  en: { asIn: 'as in {template}', noTemplate: 'without a template', preset: 'for {preset}' },
  es: { asIn: 'como en {template}', noTemplate: 'sin plantilla', preset: 'para {preset}' },
})

/** Writes a size as a user would type it, such as `16G`. */
const writeSize = (bytes: number): string => (bytes % GiB === 0 ? `${bytes / GiB}G` : `${Math.ceil(bytes / MiB)}M`)

const readDisk = ({ values }: FormContext): DiskArgument | undefined => arg.disk().safeParse(values.disk).data

/** Returns the default if all the candidates have the same value, since the plan then has no choice to make. */
function stateIfCertain(candidates: readonly (string | undefined)[], basis?: string): StatedDefault | undefined {
  const [value, ...others] = new Set(candidates)
  return value === undefined || others.length > 0 ? undefined : { value, basis }
}

/** Describes the form of a VM that is cloned from a template. */
export async function describeTemplateForm(context: FormContext, typedTemplate: string): Promise<FormFacts> {
  const { values, proxmox, cluster, language, signal } = context
  const template = await readGuest(proxmox, typedTemplate, cluster, signal, values.node)
  const { systemDisk, disks } = parseConfig(template.config)
  const { cores, memoryBytes } = calculateSizes(template, {})
  const diskStorage = readDisk(context)?.storage

  const listNodes = (storage: string | undefined): string[] => listUpNodes(nodesForClone(template, storage))
  const nodes = listNodes(diskStorage ?? values.storage)
  const storages = storagesFor(template.storages, template.guest.node, 'images')
    .map(({ storage }) => storage)
    .filter((storage) => values.node === undefined || listNodes(storage).includes(values.node))

  const basis = interpolate(texts[language].asIn, { template: template.guest.name })
  const ownStorages = disks.map(({ storage }) => storage)
  return {
    hidden: listUnusableArguments(template),
    choices: { node: nodes, storage: storages },
    defaults: {
      cores: { value: String(cores), basis },
      memory: { value: writeSize(memoryBytes), basis },
      disk: systemDisk?.bytes ? { value: writeSize(systemDisk.bytes), basis } : undefined,
      storage: diskStorage ? { value: diskStorage } : stateIfCertain(ownStorages, basis),
      node: stateIfCertain(nodes, basis),
      dns: stateIfCertain([template.config.nameserver], basis),
    },
  }
}

/** Returns the arguments that the plan refuses for this template. */
function listUnusableArguments(template: GuestFacts): string[] {
  const unusable: string[] = []
  if (!acceptsCloudInit(template, 'user')) unusable.push('user', 'key')
  if (!acceptsCloudInit(template, 'network')) unusable.push('ip', 'gateway', 'dns')
  if (!parseConfig(template.config).systemDisk) unusable.push('disk')
  return unusable
}

function acceptsCloudInit(template: GuestFacts, part: 'user' | 'network'): boolean {
  try {
    requireCloudInit(template, part)
    return true
  } catch (error) {
    if (error instanceof UserError) return false
    throw error
  }
}

/**
 * Describes the form of a VM with a new disk.
 * @param hardware what the VM gets from `preset` if the user specifies nothing
 */
export async function describeNewDiskForm(
  context: FormContext,
  preset: string,
  hardware: Hardware,
): Promise<FormFacts> {
  const { values, proxmox, language, signal } = context
  const resources = await readResources(proxmox, signal)
  const disk = readDisk(context) ?? hardware.disk
  const listStorages = (node: string) => storagesFor(resources.storages, node, 'images')

  const withMedium = await listNodesWithMedium(context, resources, hardware)
  const storage = disk.storage ?? values.storage
  const nodes = withMedium.filter((node) => !storage || listStorages(node).some((entry) => entry.storage === storage))
  const candidates = values.node === undefined ? withMedium : [values.node]
  const suggested = candidates.map(
    (node) => disk.storage ?? suggestStorage(listStorages(node), 'qemu', disk.bytes)?.storage,
  )

  const offersTemplate = values.iso === undefined && values.image === undefined
  const placeBasis = offersTemplate ? texts[language].noTemplate : undefined
  const basis = placeBasis ?? interpolate(texts[language].preset, { preset })
  return {
    choices: { node: nodes, storage: candidates.flatMap(listStorages).map((entry) => entry.storage) },
    defaults: {
      cores: { value: String(hardware.cores), basis },
      memory: { value: writeSize(hardware.memory), basis },
      disk: { value: writeSize(hardware.disk.bytes), basis },
      iso: stateIfCertain([hardware.iso], basis),
      storage: stateIfCertain(suggested, placeBasis),
      node: stateIfCertain(nodes, placeBasis),
    },
  }
}

/** Returns the online nodes that can read the VM's ISO image or disk image. */
async function listNodesWithMedium(
  { values, proxmox }: FormContext,
  { nodes, storages }: Resources,
  hardware: Hardware,
): Promise<string[]> {
  const iso = values.iso ?? hardware.iso
  const withMedium = iso === undefined ? hardware.nodes : await nodesWithIso(proxmox, storages, iso)
  return listUpNodes(nodes).filter((node) => withMedium?.includes(node) ?? true)
}
