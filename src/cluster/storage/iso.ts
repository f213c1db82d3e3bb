/**
 * Finds ISO images on a cluster's storages.
 *
 * Users type a file name such as `debian.iso`, but a VM needs the volume ID, `local:iso/debian.iso`. An image on local
 * storage only exists on that node, whereas one on shared storage is available to every node that has the storage.
 * Depending on the node, the same name can therefore resolve to different volumes, or to none.
 */
import { closestMatches } from '../../core/closest-matches.ts'
import { UserError } from '../../core/errors.ts'
import type { Proxmox, StorageOnNode } from '../../proxmox/port.ts'
import { isSameStorage, readVolumes } from './volumes.ts'

export interface Iso {
  volid: string
  storage: string
  shared: boolean
}

export const getFileName = ({ volid }: Pick<Iso, 'volid'>): string => volid.slice(volid.lastIndexOf('/') + 1)

/** Returns whether `typedName` is the image's file name or volume ID, ignoring case. */
export const isIsoNamed = (image: Pick<Iso, 'volid'>, typedName: string): boolean =>
  [image.volid, getFileName(image)].some((name) => name.toLowerCase() === typedName.toLowerCase())

const filterIsoStorages = (storages: readonly StorageOnNode[]) =>
  storages.filter(({ content, status }) => content.includes('iso') && status === 'available')

/** Lists the ISO images that a node can use, with those on shared storage first. */
export async function isosOn(
  proxmox: Proxmox,
  storages: readonly StorageOnNode[],
  node: string,
  signal?: AbortSignal,
): Promise<Iso[]> {
  const lists = await Promise.all(
    filterIsoStorages(storages.filter((storage) => storage.node === node)).map(async ({ storage, shared }) => {
      const images = await proxmox.storageContents(node, storage, 'iso', signal ? { signal } : undefined)
      return images.map(({ volid }) => ({ volid, storage, shared }))
    }),
  )
  return lists.flat().sort((a, b) => Number(b.shared) - Number(a.shared))
}

/**
 * Returns the image with this file name or volume ID.
 * @throws UserError `no-such-iso`, or `no-such-iso-near` with suggestions if there are similar names.
 */
export function findIso(images: readonly Iso[], typedName: string, node: string): Iso {
  const match = images.find((image) => isIsoNamed(image, typedName))
  if (match) return match

  const similarNames = closestMatches(typedName.slice(typedName.lastIndexOf('/') + 1), images.map(getFileName))
  if (similarNames.length > 0)
    throw new UserError('no-such-iso-near', { given: typedName, node, near: similarNames.join(', ') })
  throw new UserError('no-such-iso', { given: typedName, node })
}

/** Returns the nodes that can use an image with this name. Skips storages that can't be read. */
export async function nodesWithIso(
  proxmox: Proxmox,
  storages: readonly StorageOnNode[],
  typedName: string,
): Promise<string[]> {
  const { volumes } = await readVolumes(proxmox, filterIsoStorages(storages), { content: 'iso' })
  const matches = volumes.filter(({ volume }) => isIsoNamed(volume, typedName))

  // A shared storage is only listed through one node, but every node that has the storage can use the image.
  const hasImage = (candidate: StorageOnNode) => matches.some(({ storage }) => isSameStorage(storage, candidate))
  const usable = filterIsoStorages(storages).filter(hasImage)
  return [...new Set(usable.map(({ node }) => node))].sort()
}

/** Finds the ISO with the VirtIO drivers for Windows on a node's storages. Skips storages that can't be read. */
export async function findDrivers(
  proxmox: Proxmox,
  storages: readonly StorageOnNode[],
  node: string,
): Promise<Iso | undefined> {
  const nodeStorages = filterIsoStorages(storages.filter((storage) => storage.node === node))
  const { volumes } = await readVolumes(proxmox, nodeStorages, { content: 'iso' })

  const driversVolid = pickDriversIso(volumes.map(({ volume }) => volume.volid))
  const match = volumes.find(({ volume }) => volume.volid === driversVolid)
  return match && { volid: match.volume.volid, storage: match.storage.storage, shared: match.storage.shared }
}

const driversIsoPattern = /[:/]virtio-win[^/]*\.iso$/i

export const isDriversIso = (volid: string): boolean => driversIsoPattern.test(volid)

/** Picks `virtio-win.iso` (the stable release) if present, or else the drivers ISO with the highest version. */
export const pickDriversIso = (volids: readonly string[]): string | undefined =>
  volids.find((volid) => volid.endsWith('/virtio-win.iso')) ??
  volids.filter(isDriversIso).toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]

/**
 * Guesses the Windows hardware preset from an ISO name such as `Win11_24H2.iso`, because Windows can't be installed on
 * the default hardware. The user is shown the suggestion and can correct it.
 */
export function suggestPreset(fileName: string): 'windows-10' | 'windows-11' | undefined {
  if (/win(?:dows)?[ _-]?11/i.test(fileName)) return 'windows-11'
  // Any other Windows image gets the Windows 10 preset. `x64FRE` appears in the names of Microsoft's images.
  return /^win|windows|_win_|_x64fre/i.test(fileName) ? 'windows-10' : undefined
}
