import { GiB } from '../../../core/args.ts'
import { type Plan, run } from '../../../core/command.ts'
import { Refused } from '../../../core/errors.ts'
import { optionalField } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import { shellOptions } from '../../../core/shell.ts'
import type { JobRequest } from '../../../core/worker.ts'
import type { Params, Proxmox } from '../../../proxmox/port.ts'
import { downloadLine } from '../../storage/download.ts'
import { readVolumes } from '../../storage/volumes.ts'
import { printOptions } from '../config/grammar.ts'
import type { WithWords } from '../guest-command.ts'
import { addressOptions } from '../network.ts'
import { storagesFor } from './choose-storage.ts'
import { type CloudImage, cloudImages, describeSshKeys } from './cloud-init.ts'
import { nextVmid } from './create-guest.ts'
import type { NewGuestArgs, PlannedGuest } from './new-guest.ts'
import { newVolume, vmOptions } from './presets.ts'

/** The cloud image or container template of a new guest. */
interface SystemFile {
  volid: string
  /** Absent: the node has it. */
  download?: {
    node: string
    storage: string
    content: 'vztmpl' | 'import'
    name: string
    from: { url: string } | { template: string }
  }
}

const fileOf = (volid: string) => volid.slice(volid.lastIndexOf('/') + 1)

/** The files of a content type that the node has, and the storage for a missing one. @throws Refused `no-storage-for` */
async function readFiles(proxmox: Proxmox, { node, storages }: PlannedGuest, content: 'vztmpl' | 'import') {
  const possible = storagesFor(storages, node, content)
  const storage = possible[0]?.storage
  if (storage === undefined) throw new Refused('no-storage-for', { node, content })
  const volids = (await readVolumes(proxmox, possible, { content })).volumes.map(({ volume }) => volume.volid)
  const findOrDownload = (name: string, from: { url: string } | { template: string }): SystemFile => {
    const volid = volids.find((one) => fileOf(one) === name)
    return volid
      ? { volid }
      : { volid: `${storage}:${content}/${name}`, download: { node, storage, content, name, from } }
  }
  return { names: volids.map(fileOf), findOrDownload }
}

/**
 * The newest container template whose name begins with `given`: among those that the node has, else among those that Proxmox
 * offers.
 * @throws Refused `unknown-template`, `no-storage-for`
 */
export async function findTemplate(proxmox: Proxmox, planned: PlannedGuest, given: string): Promise<SystemFile> {
  const wanted = fileOf(given)
  // TurnKey's appliances are named after their system too: debian-12-turnkey-gitea.
  const newestOf = (names: string[]) =>
    names
      .filter((name) => name === wanted || ['-', '_', '.'].some((end) => name.startsWith(wanted + end)))
      .filter((name) => ['turnkey', 'arm64'].every((word) => wanted.includes(word) || !name.includes(word)))
      .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]
  const { names, findOrDownload } = await readFiles(proxmox, planned, 'vztmpl')
  const template = newestOf(names) ?? newestOf((await proxmox.appliances(planned.node)).map((one) => one.template))
  if (template === undefined) throw new Refused('unknown-template', { given })
  return findOrDownload(template, { template })
}

/** What a VM from a cloud image and a container have in common: the order for `guest-provision`, and the fields of the card. */
export function provisionOf(
  args: NewGuestArgs,
  { kind, node, sshKeys, plan }: PlannedGuest,
  { volid, download, user }: SystemFile & { user: string },
  { guests }: Words,
) {
  const { name, vmid, ip = 'dhcp', start = true } = args
  const address = ip === 'dhcp' ? undefined : ip.split('/')[0]
  return {
    order: { kind, node, name, vmid, download, start, address, user: sshKeys && user, lifetime: args.for },
    shows: [
      ...plan.shows,
      { name: guests.system, value: fileOf(volid) },
      ...optionalField(
        guests.download,
        download && `${'url' in download.from ? new URL(download.from.url).host : 'Proxmox'} → ${download.storage}`,
      ),
      ...optionalField(guests.sshKey, sshKeys && describeSshKeys(sshKeys)),
    ],
    warnings: [...plan.warnings, ...(sshKeys ? [] : [guests.noKey])],
  }
}

/**
 * The plan of a VM from a cloud image.
 * @param worker `guest-provision`
 * @throws Refused `no-import`, `no-storage-for`
 */
export async function planFromImage(
  {
    args,
    proxmox,
    say,
    services,
    asker,
  }: WithWords<'noAgent' | 'clickImage', NewGuestArgs & { user?: string | undefined }>,
  planned: PlannedGuest,
  name: CloudImage,
  worker: { job(order: ReturnType<typeof provisionOf>['order'] & { params: Params; diskBytes: number }): JobRequest },
): Promise<Plan> {
  const { version } = await proxmox.capabilities()
  const { major, minor } = version
  if (major < 8 || (major === 8 && minor < 4)) throw new Refused('no-import')
  const { storage, sshKeys, diskGiB } = planned
  const image = cloudImages[name]
  const user = args.user ?? image.user
  // Ubuntu's .img is a qcow2 file, and Proxmox goes by the ending.
  const fileName = fileOf(image.url).replace(/\.img$/, '.qcow2')
  const file = (await readFiles(proxmox, planned, 'import')).findOrDownload(fileName, { url: image.url })
  const spec = { ...planned, version, name: args.name, pool: args.pool, iso: undefined }
  const params = {
    ...vmOptions(spec),
    scsi0: newVolume(spec, 'scsi0', 0, { 'import-from': file.volid, iothread: 1 }),
    ide2: `${storage}:cloudinit`,
    boot: 'order=scsi0',
    // Cloud images expect a serial port.
    serial0: 'socket',
    agent: '1',
    ...{ ciuser: user, ipconfig0: printOptions(addressOptions(args)), nameserver: args.dns },
    sshkeys: sshKeys && encodeURIComponent(sshKeys),
  }
  const { order, shows, warnings } = provisionOf(args, planned, { ...file, user }, services.words[asker.language])
  return run(worker.job({ ...order, params, diskBytes: diskGiB * GiB }), {
    ...planned.plan,
    shows,
    warnings: [...warnings, ...(image.hasAgent || order.address ? [] : [say('noAgent')])],
    explain: {
      shell: [
        ...(file.download ? [downloadLine({ ...file.download, url: image.url })] : []),
        `qm create ${args.vmid ?? nextVmid} ${shellOptions({ ...params, sshkeys: sshKeys && 'FILE' })}`,
        `qm resize VMID scsi0 ${diskGiB}G`,
        ...(order.start ? ['qm start VMID'] : []),
      ],
      clicks: [say('clickImage', { volid: file.volid })],
    },
  })
}
