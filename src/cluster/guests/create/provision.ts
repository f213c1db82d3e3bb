/**
 * Plans guests that need no installer: a VM from a cloud image, or a container from a container template.
 *
 * A cloud image is the disk of a preinstalled system. Proxmox imports it as the VM's disk, we grow it to the requested
 * size, and cloud-init sets the user, SSH key and address on first boot. A container template is an archive of a root
 * file system.
 *
 * If the node doesn't have the official image or template yet, the plan includes downloading it. Nothing is changed
 * here: the `guest-provision` worker carries out the plan.
 */

import { type CommonPlanContext, type Plan, planJob, transientWarning } from '../../../core/command.ts'
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import { optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { shellOptions } from '../../../core/shell.ts'
import { GiB } from '../../../core/values/args.ts'
import { holdsDiskImages } from '../../../core/values/disk-images.ts'
import type { JobRequest } from '../../../core/worker.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { downloadLine, supportsDiskImages } from '../../storage/download.ts'
import { readVolumes } from '../../storage/volumes.ts'
import { printOptions } from '../config/grammar.ts'
import type { WithStrings } from '../guest-command.ts'
import { addressOptions } from '../network.ts'
import { storagesFor } from './choose-storage.ts'
import { shellNextVmid } from './choose-vmid.ts'
import { cloudImages, describeSshKeys, isCloudImage } from './cloud-init.ts'
import type { NewGuestArgs, PlannedGuest } from './new-guest.ts'
import { newVolume, vmOptions } from './presets.ts'
import { findStoredImage, type StoredImage, storedImageErrors } from './stored-image.ts'

/** The errors that `findImage` can throw. A command that calls it must include them in its own errors. */
export const imageErrors = defineTexts({
  en: {
    ...storedImageErrors.en,
    'no-import': {
      says: 'Importing a cloud image through the API needs Proxmox VE 8.4 or newer.',
      hint: 'vm create NAME iso:FILE',
    },
  },
  es: {
    ...storedImageErrors.es,
    'no-import': {
      says: 'Importar una imagen cloud por la API requiere Proxmox VE 8.4 o posterior.',
      hint: 'vm create NOMBRE iso:ARCHIVO',
    },
  },
})
const imageError = createErrorFactory(imageErrors.en)

type DownloadSource = { url: string } | { template: string }

/** The cloud image or container template that a new guest is created from. */
interface SystemFile {
  volid: string
  /** What to download and where to. Only set if the node doesn't have the file yet. */
  download?: { node: string; storage: string; content: 'vztmpl' | 'import'; name: string; from: DownloadSource }
}

/** The files of one content type that are available on a node. */
interface NodeFiles {
  node: string
  content: 'vztmpl' | 'import'
  volids: string[]
  /** The storage to which a missing file is downloaded. */
  storage: string
}

type ProvisionOrder = ReturnType<typeof planProvisioning>['order']

/** The image of a new VM: an official one that may have to be downloaded, or a file on a storage. */
export type SystemImage = { kind: 'official'; facts: OfficialImage } | ({ kind: 'stored' } & StoredImage)

type OfficialImage = (typeof cloudImages)[keyof typeof cloudImages]

/**
 * Returns the file name to store the image under. Proxmox goes by the extension, and Ubuntu's `.img` is really qcow2.
 */
const toImportName = ({ url }: OfficialImage): string => basename(url).replace(/\.img$/, '.qcow2')

/**
 * Resolves the `image:` argument to an official image, such as `debian-13`, or to a file on a storage. The two can't
 * clash, because a file name always has a disk image extension.
 * @throws UserError `no-import`, or any error of `findStoredImage`
 */
export async function findImage(context: CommonPlanContext<NewGuestArgs>, name: string): Promise<SystemImage> {
  const { version } = await context.proxmox.capabilities()
  if (!supportsDiskImages(version)) throw imageError('no-import')

  if (isCloudImage(name)) return { kind: 'official', facts: cloudImages[name] }
  return { kind: 'stored', ...(await findStoredImage(context, name)) }
}

/**
 * Returns the plan for creating a VM from a cloud image.
 * @param planned the node, storage and sizes that have already been chosen for the VM
 * @param worker the `guest-provision` worker
 * @throws UserError `no-storage-for`
 */
export async function planFromImage(
  context: WithStrings<
    'noAgent' | 'unknownImage' | 'clickImage',
    'volid',
    NewGuestArgs & { user?: string | undefined }
  >,
  planned: PlannedGuest,
  image: SystemImage,
  worker: { job(order: ProvisionOrder & { params: Params; diskBytes: number; mayLackAgent?: true }): JobRequest },
): Promise<Plan> {
  const { args, proxmox, translate, strings } = context
  const { storage, sshKeys, diskGiB } = planned
  const { version } = await proxmox.capabilities()
  const file = await locateImage(proxmox, planned, image)

  // We only know the default user and the guest agent of official images. Match by file name to cover stored copies
  // too.
  const official = Object.values(cloudImages).find((facts) => toImportName(facts) === basename(file.volid))
  const user = args.user ?? official?.user
  const spec = { ...planned, version, name: args.name, pool: args.pool, iso: undefined }
  const params = {
    ...vmOptions(spec),
    // With `import-from`, the size must be 0. The disk gets the image's size, and the job grows it afterwards.
    scsi0: newVolume(spec, 'scsi0', 0, { 'import-from': file.volid, iothread: 1 }),
    ide2: `${storage}:cloudinit`,
    boot: 'order=scsi0',
    // Cloud images expect a serial port.
    serial0: 'socket',
    agent: '1',
    ciuser: user,
    ipconfig0: printOptions(addressOptions(args)),
    nameserver: args.dns,
    sshkeys: sshKeys && encodeURIComponent(sshKeys),
  }

  const { order, fields, warnings } = planProvisioning(args, planned, { ...file, user }, strings)
  const payload: Parameters<typeof worker.job>[0] = { ...order, params, diskBytes: diskGiB * GiB }
  if (!official?.hasAgent) payload.mayLackAgent = true

  if (!official) warnings.push(transientWarning(translate('unknownImage', { volid: file.volid })))
  else if (!official.hasAgent && !order.address) warnings.push(translate('noAgent', { volid: file.volid }))

  // Build the equivalent shell commands for `--explain`.
  const shell: string[] = []
  if (file.download && official) shell.push(downloadLine({ ...file.download, url: official.url }))
  shell.push(
    `qm create ${args.vmid ?? shellNextVmid} ${shellOptions({ ...params, sshkeys: sshKeys && 'FILE' })}   # ${planned.node}`,
  )
  shell.push(`qm resize VMID scsi0 ${diskGiB}G`)
  if (order.start) shell.push('qm start VMID')

  return planJob(worker.job(payload), {
    ...planned.plan,
    fields,
    warnings,
    explain: { shell, clicks: [translate('clickImage', { volid: file.volid })] },
  })
}

async function locateImage(proxmox: Proxmox, planned: PlannedGuest, image: SystemImage): Promise<SystemFile> {
  if (image.kind === 'stored') return { volid: image.volid }

  const storages = planned.storages.filter(holdsDiskImages)
  const files = await readFiles(proxmox, { ...planned, storages }, 'import')
  return findOrPlanDownload(files, toImportName(image.facts), { url: image.facts.url })
}

/**
 * Builds what VMs and containers have in common: the base payload for `guest-provision`, and the fields and warnings.
 */
export function planProvisioning(
  args: NewGuestArgs,
  { kind, node, sshKeys, plan }: PlannedGuest,
  { volid, download, user }: SystemFile & { user: string | undefined },
  { guests: texts }: Strings,
) {
  const { name, vmid, ip = 'dhcp', start = true } = args
  const address = ip === 'dhcp' ? undefined : ip.split('/')[0]
  // Only name a user if there is an SSH key to log in with.
  const order = { kind, node, name, vmid, download, start, address, user: sshKeys && user, lifetime: args.for }

  const fields = [...plan.fields, { name: texts.system, value: basename(volid) }]
  if (download) {
    const origin = 'url' in download.from ? new URL(download.from.url).host : 'Proxmox'
    fields.push({ name: texts.download, value: `${origin} → ${download.storage}` })
  }
  fields.push(...optionalField(texts.sshKey, sshKeys && describeSshKeys(sshKeys)))

  const warnings = [...plan.warnings]
  if (!sshKeys) warnings.push(texts.noKey)

  return { order, fields, warnings }
}

/**
 * Finds the newest container template whose name starts with `typedName`, such as `debian-12`. Looks at the node's own
 * templates first, and then at those that Proxmox offers for download.
 * @throws UserError `unknown-template`, `no-storage-for`
 */
export async function findTemplate(proxmox: Proxmox, planned: PlannedGuest, typedName: string): Promise<SystemFile> {
  const wanted = basename(typedName)
  const files = await readFiles(proxmox, planned, 'vztmpl')

  const stored = files.volids.map(basename)
  const offered = findNewestMatch(stored, wanted) ? [] : await proxmox.appliances(planned.node)
  const names = [...stored, ...offered.map((appliance) => appliance.template)]
  const template = findNewestMatch(names, wanted)
  if (template === undefined) {
    // Users type the start of a name, such as `debian-12` for `debian-12-standard_12.7-1_amd64.tar.zst`.
    const shortNames = names.map((name) => name.replace(/(?:-standard|-default)?_.*/, ''))
    throw new UserError('unknown-template', { given: typedName, templates: shortNames.join(', ') })
  }

  return findOrPlanDownload(files, template, { template })
}

function findNewestMatch(names: readonly string[], wanted: string): string | undefined {
  const beginsWithWanted = (name: string) =>
    name === wanted || ['-', '_', '.'].some((separator) => name.startsWith(wanted + separator))
  // Variants such as `debian-12-turnkey-gitea` have the same prefix. Skip them unless the user asked for that variant.
  const isUnwantedVariant = (name: string) =>
    ['turnkey', 'arm64'].some((variant) => name.includes(variant) && !wanted.includes(variant))

  const matches = names.filter((name) => beginsWithWanted(name) && !isUnwantedVariant(name))
  return matches.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]
}

/**
 * Lists the node's files of this content type, and picks the storage for downloads.
 * @throws UserError `no-storage-for` if no storage on the node accepts the content type
 */
async function readFiles(
  proxmox: Proxmox,
  { node, storages }: PlannedGuest,
  content: NodeFiles['content'],
): Promise<NodeFiles> {
  const candidates = storagesFor(storages, node, content)
  const storage = candidates[0]?.storage
  if (storage === undefined) throw new UserError('no-storage-for', { node, content })

  const { volumes } = await readVolumes(proxmox, candidates, { content })
  return { node, content, storage, volids: volumes.map(({ volume }) => volume.volid) }
}

function findOrPlanDownload(files: NodeFiles, name: string, from: DownloadSource): SystemFile {
  const { node, content, storage, volids } = files
  const existing = volids.find((volid) => basename(volid) === name)
  if (existing) return { volid: existing }

  return { volid: `${storage}:${content}/${name}`, download: { node, storage, content, name, from } }
}

/** Returns the file name at the end of a volume ID or URL. */
const basename = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
