/**
 * Says where the guests of a dead node have their disks, which decides how each can come back.
 *
 * Proxmox cannot read their configurations while their node is down. So the evidence is the volumes on the shared
 * storages, and the replication jobs. A guest with a shared disk may have a local one too, which `node rescue` finds.
 */

import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { markOfflineStorages } from '../../../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { observe } from '../../../core/observed.ts'
import type { Guest, Proxmox, Resources } from '../../../proxmox/port.ts'
import { readVolumes } from '../../storage/volumes.ts'

const texts = defineTexts({
  en: {
    shared: '{guests}: disk on shared storage.',
    replicated: '{guests}: local disk, with a replication job.',
    local: '{guests}: local disk.',
    unknown: '{guests}: the kind of disk could not be read.',
  },
  es: {
    shared: '{guests}: disco en almacenamiento compartido.',
    replicated: '{guests}: disco local, con replicación.',
    local: '{guests}: disco local.',
    unknown: '{guests}: no se pudo leer el tipo de disco.',
  },
})

type DiskKind = keyof typeof texts.en

export type GuestsByDisk = Map<DiskKind, Guest[]>

/** The names of all four kinds must fit into one field of a card. */
const maxNamesOfKind = 10

export const isDiskContent = (content: string): boolean => content === 'images' || content === 'rootdir'

interface Sources {
  proxmox: Proxmox
  volumeReader: Parameters<typeof readVolumes>[0]
  resources: Resources
}

export async function readDiskKinds(
  guests: readonly Guest[],
  { proxmox, volumeReader, resources }: Sources,
): Promise<GuestsByDisk> {
  const guestsByDisk: GuestsByDisk = new Map()
  if (guests.length === 0) return guestsByDisk

  // A storage often hangs in the same outage, and the steps must be shown all the same.
  const signal = proxmox.pace.signal('probe')
  const shared = markOfflineStorages(resources.storages, resources.nodes).filter(
    (storage) => storage.shared && storage.content.some(isDiskContent),
  )
  const [{ volumes, unread }, jobs] = await Promise.all([
    readVolumes(volumeReader, shared, { signal }),
    observe(proxmox.replicationPlans({ signal })),
  ])
  const sharedVmids = new Set(
    volumes.filter(({ volume }) => isDiskContent(volume.content)).map(({ volume }) => volume.vmid),
  )

  const areStoragesRead = unread.size === 0 && !resources.hidden?.some(({ list }) => list === 'storages')

  function findKind({ vmid }: Guest): DiskKind {
    if (jobs.isKnown && jobs.value.some(({ guest }) => guest === vmid)) return 'replicated'
    if (sharedVmids.has(vmid)) return 'shared'
    return jobs.isKnown && areStoragesRead ? 'local' : 'unknown'
  }

  for (const guest of guests) {
    const kind = findKind(guest)
    guestsByDisk.set(kind, [...(guestsByDisk.get(kind) ?? []), guest])
  }
  return guestsByDisk
}

/** A line for each kind: `db1, mail: disk on shared storage.` */
export function describeDiskKinds(guestsByDisk: GuestsByDisk, language: Language): string[] {
  return [...guestsByDisk].map(([kind, guests]) => {
    const names = guests.map(({ name }) => name)
    return interpolate(texts[language][kind], { guests: joinFirstNames(names, language, maxNamesOfKind) })
  })
}
