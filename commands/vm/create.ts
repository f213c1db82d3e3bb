/**
 * The `vm create` command, which plans a new VM. Only the name is required. The command just reads the cluster and
 * returns a job for one of three workers, depending on where the VM's operating system comes from:
 *
 * - With `template:`, `vm-from-template` clones an installed VM.
 * - With `image:`, `guest-provision` imports a cloud image (an official one, or a file on a storage) that cloud-init
 *   then configures.
 * - Otherwise, `vm-create` creates an empty disk, on which the user can install from `iso:`. That case is planned in
 *   this file.
 *
 * `preset:` selects the virtual hardware. Windows doesn't include drivers for VirtIO disks, so it gets a second CD-ROM
 * drive with the drivers. Windows 11 also needs UEFI and a TPM.
 */

import { z } from 'zod'
import { detourTexts } from '../../src/cluster/guests/create/clone-refusals.ts'
import { cloudImageNames } from '../../src/cluster/guests/create/cloud-init.ts'
import { describeExistingGuest } from '../../src/cluster/guests/create/existing-guest.ts'
import { planFromTemplate, templateErrors } from '../../src/cluster/guests/create/from-template.ts'
import { newGuestArgs, type PlannedGuest, planNewGuest } from '../../src/cluster/guests/create/new-guest.ts'
import {
  createLine,
  defaultCpuType,
  driversUrl,
  isWindows11,
  presetDefaults,
  presets,
  type VmSpec,
  vmOptions,
  wantsDrivers,
  warnOfWindowsImage,
} from '../../src/cluster/guests/create/presets.ts'
import { findImage, imageErrors, planFromImage } from '../../src/cluster/guests/create/provision.ts'
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import { findDrivers, type Iso, suggestPreset } from '../../src/cluster/storage/iso.ts'
import { prefersQcow2 } from '../../src/cluster/storage/storage-features.ts'
import { defineCommand, type Plan, type PlanContext, planJob } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, formatSize, GiB, MiB } from '../../src/core/values/args.ts'
import { newGuest } from '../../src/core/work/subjects.ts'
import guestProvision from '../../workers/guests/guest-provision.ts'
import vmCreate from '../../workers/guests/vm-create.ts'
import vmFromTemplate from '../../workers/guests/vm-from-template.ts'

const argsSchema = z.object({
  name: arg.name(),
  node: arg.node().optional(),
  storage: arg.storage('images').optional(),
  preset: arg.choice(presets).prefault('linux'),
  cores: arg.integer({ min: 1, max: 512 }).optional(),
  memory: arg.size({ bare: 'M' }).optional(),
  disk: arg.disk().optional(),
  iso: arg.iso().optional(),
  image: arg.image(cloudImageNames).optional(),
  template: arg.vmTemplate().optional(),
  user: arg.word().optional(),
  ...newGuestArgs,
})

/**
 * The arguments that need cloud-init, which only templates and cloud images have. We reject them for an empty VM, which
 * would silently ignore them.
 */
const cloudInitArgs = ['user', 'key', 'ip', 'gateway', 'dns'] as const

const text = defineTexts({
  en: {
    summary: 'Create a VM',
    act: 'Create a VM',
    args: {
      name: 'Name',
      node: 'Default: the node with the most free memory',
      storage: 'Storage of its disk. Default: a shared one, if possible with snapshots',
      preset: 'Hardware for this system. Windows gets drivers, windows-11 also UEFI and a TPM',
      cores: 'CPU cores. Default: 1 (Windows: 2)',
      memory: 'Memory. Default: 2G (Windows: 4G)',
      disk: 'Disk size, such as 32G or Storage:32G. Default: 32G (Windows: 64G)',
      iso: 'ISO image to install from',
      image: 'Cloud image, or a disk image on a storage: ready without an installation',
      template: 'VM template to clone',
      user: 'User that cloud-init creates',
      ...guestsEn.newGuestArgs,
      start: 'Start it. Default: only from a template or cloud image',
      ...guestsEn.nicArgs,
    },
    strings: {
      title: 'Create VM {name} on {node}',
      running: 'Creating VM {name} on {node}',
      iso: 'ISO image',
      noIso: 'none',
      drivers: 'Drivers',
      firmware: 'Firmware',
      noDrivers:
        '{node} has no image virtio-win*.iso, and Windows finds no disk without it. First `storage download {url}{place}`, then create the VM. Or afterwards: `vm cdrom {name} virtio-win.iso drive:ide0`',
      driversLocal: 'The drivers are on {storage}, which only {node} has. Eject them after the installation.',
      tooSmall: 'Windows 11 cannot be installed with less than {cores} cores, {memory} of memory and a {disk} disk.',
      noAgent:
        'This image comes without a guest agent, so an address from DHCP may stay unknown. ip: sets a fixed one.',
      unknownImage:
        '{volid} gets its user, key and address only if it has cloud-init. Without a guest agent, an address from DHCP stays unknown.',
      clickImage:
        'Click "Create VM"; under Disks "Import" {volid}; then add a CloudInit drive and fill in "Cloud-Init"',
      rawTpm: 'Before Proxmox VE 9.1, a VM with a TPM on {storage} cannot have snapshots. Backups work.',
      clickTemplate:
        'Right-click {source}, then "Clone": node {node}, name {name}; then edit "Hardware" and "Cloud-Init"',
      isoLocal: 'The ISO image is on {storage}, which only {node} has. Eject it after the installation.',
      clickCreate: 'Click "Create VM" at the top right',
      clickGeneral: 'General: node {node}, name {name}',
      clickOs: 'OS: ISO image {iso}',
      clickOsNone: 'OS: do not use any media',
      clickType: 'OS: type {type}',
      clickDrivers: 'OS: tick "Add additional drive for VirtIO drivers", {drivers}',
      clickFirmware:
        'System: machine q35, BIOS OVMF (UEFI), EFI storage {storage}, "Pre-Enroll keys"; "Add TPM", storage {storage}, v2.0',
      clickAgent: 'System: tick "Qemu Agent"',
      clickDisk: 'Disks: {bus}, storage {storage}, {size} GiB',
      clickCpu: 'CPU: {cores} cores, type {cpu}; Memory: {memory} MiB; Network: bridge {bridge}, {nic}',
    },
    errors: {
      'needs-image': { says: '{arg} works only with a cloud image or a template.', hint: 'image:debian-13' },
      'template-and-system': {
        says: 'A template is an installed system: it takes no image:, iso: or preset:.',
        hint: 'help vm create',
      },
      ...templateErrors.en,
      'source-is-local': {
        says: detourTexts.en.migrate,
        hint: 'vm create {new} template:{source} node:{from} storage:{first}{disk}',
      },
      'clone-to-local-storage': {
        says: detourTexts.en.moveDisk,
        hint: 'vm create {new} template:{source} node:{node} storage:{first}{disk}',
      },
      'image-and-iso': {
        says: 'A cloud image is an installed Linux: it takes neither iso: nor preset:.',
        hint: 'help vm create',
      },
      ...imageErrors.en,
    },
  },
  es: {
    summary: 'Crear una VM',
    act: 'Crear una VM',
    args: {
      name: 'Nombre',
      node: 'Por defecto: el nodo con más memoria libre',
      storage: 'Almacenamiento de su disco. Por defecto: uno compartido, si es posible con snapshots',
      preset: 'Hardware para este sistema. Windows recibe controladores; windows-11 también UEFI y TPM',
      cores: 'Núcleos de CPU. Por defecto: 1 (Windows: 2)',
      memory: 'Memoria. Por defecto: 2G (Windows: 4G)',
      disk: 'Tamaño del disco, como 32G o Storage:32G. Por defecto: 32G (Windows: 64G)',
      iso: 'Imagen ISO desde la que se instala',
      image: 'Imagen cloud, o una imagen de disco de un almacenamiento: lista sin instalación',
      template: 'Plantilla de VM que se clona',
      user: 'Usuario que crea cloud-init',
      ...guestsEs.newGuestArgs,
      start: 'Iniciarla. Por defecto: solo desde una plantilla o imagen cloud',
      ...guestsEs.nicArgs,
    },
    strings: {
      title: 'Crear la VM {name} en {node}',
      running: 'Creando la VM {name} en {node}',
      iso: 'Imagen ISO',
      noIso: 'ninguna',
      drivers: 'Controladores',
      firmware: 'Firmware',
      noDrivers:
        '{node} no tiene ninguna imagen virtio-win*.iso, y sin ella Windows no encuentra ningún disco. Primero `storage download {url}{place}`, luego crea la VM. O después: `vm cdrom {name} virtio-win.iso drive:ide0`',
      driversLocal:
        'Los controladores están en {storage}, que solo tiene {node}. Expúlsalos después de la instalación.',
      tooSmall:
        'Windows 11 no se puede instalar con menos de {cores} núcleos, {memory} de memoria y un disco de {disk}.',
      noAgent:
        'Esta imagen no trae guest agent, así que una dirección de DHCP puede quedar desconocida. ip: asigna una fija.',
      unknownImage:
        '{volid} solo recibe su usuario, clave y dirección si trae cloud-init. Sin un guest agent, una dirección de DHCP queda desconocida.',
      clickImage:
        'Clic en «Create VM»; en Disks, «Import» {volid}; luego agrega una unidad CloudInit y llena «Cloud-Init»',
      rawTpm:
        'Antes de Proxmox VE 9.1, una VM con TPM en {storage} no puede tener snapshots. Los respaldos sí funcionan.',
      clickTemplate:
        'Clic derecho en {source}, luego «Clone»: nodo {node}, nombre {name}; después edita «Hardware» y «Cloud-Init»',
      isoLocal: 'La imagen ISO está en {storage}, que solo tiene {node}. Expúlsala después de la instalación.',
      clickCreate: 'Clic en «Create VM», arriba a la derecha',
      clickGeneral: 'General: nodo {node}, nombre {name}',
      clickOs: 'OS: imagen ISO {iso}',
      clickOsNone: 'OS: no usar ningún medio',
      clickType: 'OS: tipo {type}',
      clickDrivers: 'OS: marca «Add additional drive for VirtIO drivers», {drivers}',
      clickFirmware:
        'System: máquina q35, BIOS OVMF (UEFI), almacenamiento de EFI {storage}, «Pre-Enroll keys»; «Add TPM», almacenamiento {storage}, v2.0',
      clickAgent: 'System: marca «Qemu Agent»',
      clickDisk: 'Disks: {bus}, almacenamiento {storage}, {size} GiB',
      clickCpu: 'CPU: {cores} núcleos, tipo {cpu}; Memory: {memory} MiB; Network: puente {bridge}, {nic}',
    },
    errors: {
      'needs-image': '{arg} solo funciona con una imagen cloud o una plantilla.',
      'template-and-system': 'Una plantilla es un sistema ya instalado: no lleva image:, iso: ni preset:.',
      ...templateErrors.es,
      'source-is-local': detourTexts.es.migrate,
      'clone-to-local-storage': detourTexts.es.moveDisk,
      'image-and-iso': 'Una imagen cloud es un Linux ya instalado: no lleva iso: ni preset:.',
      ...imageErrors.es,
    },
  },
})

type Context = PlanContext<z.output<typeof argsSchema>, typeof text.en>

export default defineCommand({
  aliases: { es: ['crear'] },
  role: 'operator',
  risk: 'changes',
  // Wait for earlier work on the VM's node or storage, such as the user's `storage add`, instead of rejecting the
  // command.
  subjects: newGuest,
  // A user whose role is limited to certain pools may only specify one of those pools, and only a template in them.
  pools: ['pool', 'template'],
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: argsSchema,
  positionals: ['name'],
  // The optional arguments that the form shows right away. The rest are behind its "More" button.
  mainArguments: ['template', 'iso', 'memory', 'disk', 'cores', 'image'],
  // Hide the form fields that `plan` would reject in combination with the values entered so far.
  dependentArguments(values) {
    if ('template' in values) return { required: [], hidden: ['image', 'iso', 'preset'] }
    if ('image' in values) return { required: [], hidden: ['template', 'iso', 'preset'] }
    if ('iso' in values) return { required: [], hidden: ['template', 'image', ...cloudInitArgs] }
    // Once there is a name, mark `template` as hidden so that users who are limited to pools don't have to specify one.
    // The form calls this without `name`, so it still offers a template.
    return { required: [], hidden: 'name' in values ? ['template'] : [] }
  },
  text,
  phrases: {
    en: [
      '(create|make a|make a new|new|add a|set up a|I need a|I need a new|I need another|start a new) (vm|server)',
      '(create|set up) {system}',
      'create {name}',
      '(create|new vm) from {template}',
      '(create|make) a vm from {template}',
      '(create|set up|make one|I need one|vm|server|name) from {iso}',
      '(set up|make one|I need one|vm|server) from {template}',
      'start {name} from {template}',
      ['create (a vm|{name}) and start it', 'start:true'],
      'clone {template} with ({cores}|{memory}|{disk})',
    ],
    es: [
      '(crear una|nueva|necesito una) máquina',
      'sacar una máquina de {template}',
      '(levantar|montar) (una máquina|un servidor) con ({iso}|{template})',
    ],
    fillers: {
      en: 'give, put, use, off, out, base, os, lts, desktop, running, go, name, attach, mount, test, lab, specs, workstation, pc',
      es: 'usar, úsala, úsalo, tenga, quede, sea, equipo, práctica',
    },
    // Free text such as "create a vm from Win11.iso" doesn't mention a preset, so guess one from the ISO's file name.
    settle(values) {
      const preset = values.preset ?? suggestPreset(values.iso ?? '')
      return { values: preset === undefined ? values : { ...values, preset } }
    },
  },
  examples: [
    { input: 'vm create name:web1 iso:debian-12.iso cores:2 memory:4G disk:32G', plans: 'vm-create' },
    { input: 'vm create web2', plans: 'vm-create' },
    { input: 'vm create web3 node:pve2 disk:local-lvm:8G', plans: 'vm-create' },
    { input: 'vm create win1 preset:windows-11 iso:Win11.iso storage:Storage', plans: 'vm-create' },
    {
      input:
        'vm create web5 image:debian-13 user:ana key:"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKl3tUSFZv+/Z7ePgf31Tgdk6NpyVZg4ndS8HItV6/T+" for:3d',
      plans: 'guest-provision',
    },
    { input: 'vm create web6 template:debian-12-template cores:2 memory:4G', plans: 'vm-from-template' },
    { input: 'vm create web6 template:web1', refuses: 'not-a-vm-template' },
    { input: 'vm create web5 image:debian-13 key:hello', refuses: 'bad-key' },
    { input: 'vm create web5 image:missing.qcow2', refuses: 'no-such-image' },
    { input: 'vm create web5 user:ana', refuses: 'needs-image' },
    { input: 'vm create web4 iso:debain-12.iso', refuses: 'no-such-iso-near' },
    { input: 'vm create', asks: true },
  ],
  // In a pasted block of commands, don't create a duplicate if the requested VM already exists.
  describeExisting: (context, typed) => describeExistingGuest(context, typed, 'qemu'),
  async plan(context) {
    const { args } = context
    const source = chooseSource(context)
    // Return early for a clone. It inherits the template's hardware, so the preset's defaults mustn't be applied.
    if (source.kind === 'template') return planFromTemplate(context, source.template, vmFromTemplate)

    const defaults = presetDefaults[args.preset]
    const image = source.kind === 'image' ? await findImage(context, source.image) : undefined
    const storedImage = image?.kind === 'stored' ? image : undefined
    // Choose the node and storage. An image file on a storage limits us to the nodes that have it, and the default disk
    // must be large enough to hold it.
    const planned = await planNewGuest(context, 'qemu', {
      cores: args.cores ?? defaults.cores,
      memory: args.memory ?? defaults.memoryMiB * MiB,
      disk: args.disk ?? { bytes: Math.max(defaults.diskGiB * GiB, storedImage?.bytes ?? 0) },
      iso: args.iso ?? defaults.iso,
      nodes: storedImage?.nodes,
    })
    if (image) return planFromImage(context, planned, image, guestProvision)
    return planEmptyVm(context, planned)
  },
})

/**
 * Determines whether the VM is based on a template, a cloud image or an empty disk.
 * @throws UserError if the arguments belong to different sources, such as `template:` together with `iso:`
 */
function chooseSource({ args, userError }: Context) {
  const { template, image } = args
  // `linux` is the default preset, so only the other presets indicate that the user wants to install a system.
  const wantsInstallation = args.iso !== undefined || args.preset !== 'linux'

  if (template !== undefined) {
    if (image !== undefined || wantsInstallation) throw userError('template-and-system')
    return { kind: 'template', template } as const
  }
  if (image !== undefined) {
    if (wantsInstallation) throw userError('image-and-iso')
    return { kind: 'image', image } as const
  }

  const cloudInitArg = cloudInitArgs.find((name) => args[name])
  if (cloudInitArg) throw userError('needs-image', { arg: cloudInitArg })
  return { kind: 'empty-disk' } as const
}

/** Plans a VM with an empty disk, adding the ISO image, Windows drivers and firmware to the common plan. */
async function planEmptyVm(context: Context, planned: PlannedGuest): Promise<Plan> {
  const { args, proxmox, translate } = context
  const { name, pool, preset } = args
  const { node, storages, iso, plan, ...hardware } = planned
  const drivers = wantsDrivers(preset) ? await findDrivers(proxmox, storages, node) : undefined
  const { version } = await proxmox.capabilities()
  const spec: VmSpec = { ...hardware, name, pool, preset, iso: iso?.volid, drivers: drivers?.volid, version }

  const fields = [...plan.fields]
  if (preset !== 'linux') fields.push({ name: 'Preset', value: preset })
  fields.push({ name: translate('iso'), value: iso?.volid ?? translate('noIso') })
  if (drivers) fields.push({ name: translate('drivers'), value: drivers.volid })
  if (isWindows11(preset)) fields.push({ name: translate('firmware'), value: 'UEFI (Secure Boot), TPM 2.0, q35' })

  // These shell commands are never run. `--explain` displays them to show how to create the VM by hand.
  const shell = [`${createLine(args.vmid, spec)}   # ${node}`]
  if (args.start) shell.push(`qm start ${args.vmid ?? 'VMID'}`)

  const driverWarnings = wantsDrivers(spec.preset) && !drivers ? [warnOfMissingDrivers(context, planned)] : []
  return planJob(vmCreate.job({ ...spec, node, vmid: args.vmid, lifetime: args.for, start: args.start }), {
    ...plan,
    fields,
    warnings: [...plan.warnings, ...collectWarnings(context, planned, spec, drivers), ...driverWarnings],
    // The worker repeats this warning with the new VMID.
    transientWarnings: driverWarnings,
    explain: { shell, clicks: listWizardClicks(context, node, spec) },
  })
}

function warnOfMissingDrivers({ args, translate }: Context, { node, storages }: PlannedGuest): string {
  const isoStorages = storages.filter((entry) => entry.node === node && entry.content.includes('iso'))
  const suggested = isoStorages.find(({ shared }) => shared) ?? isoStorages[0]
  const storageArg = suggested ? ` storage:${suggested.storage}` : ''
  return translate('noDrivers', { node, name: args.name, url: driversUrl, place: storageArg })
}

/** Returns warnings about the VM's installation media and about Windows requirements that it doesn't meet. */
function collectWarnings(
  { translate, strings }: Context,
  { node, iso }: PlannedGuest,
  { preset, storage, storageType, version, cores, memoryMiB, diskGiB }: VmSpec,
  drivers: Iso | undefined,
): string[] {
  const warnings = warnOfWindowsImage({ iso: iso?.volid, preset }, strings)

  // Snapshots on file-based storage require every volume to be qcow2, but before Proxmox VE 9.1 the TPM state is always
  // stored in raw format.
  const hasRawTpmFile = prefersQcow2('scsi0', storageType, version) && !prefersQcow2('tpmstate0', storageType, version)
  if (isWindows11(preset) && hasRawTpmFile) warnings.push(translate('rawTpm', { storage }))

  // While an ISO image from local storage is inserted, the VM can't be migrated or recovered on another node.
  if (iso && !iso.shared) warnings.push(translate('isoLocal', { storage: iso.storage, node }))
  if (drivers && !drivers.shared) warnings.push(translate('driversLocal', { storage: drivers.storage, node }))

  const minimum = presetDefaults['windows-11']
  const isBelowMinimum = cores < minimum.cores || memoryMiB < minimum.memoryMiB || diskGiB < minimum.diskGiB
  if (isWindows11(preset) && isBelowMinimum) {
    const memory = formatSize(minimum.memoryMiB * MiB)
    const disk = formatSize(minimum.diskGiB * GiB)
    warnings.push(translate('tooSmall', { cores: minimum.cores, memory, disk }))
  }
  return warnings
}

/** Lists the steps for creating the same VM with the "Create VM" wizard in the Proxmox web interface. */
function listWizardClicks({ translate }: Context, node: string, spec: VmSpec): string[] {
  const { name, preset, iso, drivers, storage, cores, bridge } = spec
  const options = vmOptions(spec)
  const clicks = [translate('clickCreate'), translate('clickGeneral', { node, name })]

  clicks.push(iso === undefined ? translate('clickOsNone') : translate('clickOs', { iso }))
  const windowsVersions = isWindows11(preset) ? '11/2022/2025' : '10/2016/2019'
  if (preset !== 'linux') clicks.push(translate('clickType', { type: windowsVersions }))
  if (drivers !== undefined) clicks.push(translate('clickDrivers', { drivers }))
  if (isWindows11(preset)) clicks.push(translate('clickFirmware', { storage }))
  if (options.agent !== undefined) clicks.push(translate('clickAgent'))

  const bus = options.sata0 === undefined ? 'SCSI' : 'SATA'
  clicks.push(translate('clickDisk', { bus, storage, size: spec.diskGiB }))

  const [nicModel] = String(options.net0).split(',')
  const nic = nicModel === 'virtio' ? 'VirtIO' : 'Intel E1000'
  clicks.push(translate('clickCpu', { cores, cpu: defaultCpuType(spec.version), memory: spec.memoryMiB, bridge, nic }))
  return clicks
}
