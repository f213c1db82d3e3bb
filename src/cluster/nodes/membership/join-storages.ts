/**
 * Warns about storages that a node can't use after joining a cluster, and suggests a command to fix each one.
 *
 * Joining replaces the host's storage definitions with the cluster's. For example, a host that was installed on ZFS
 * loses `local-zfs`, and gains a `local-lvm` for which it has no volume group. It then has nowhere to put guest disks.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { observe } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { StorageConfig } from '../../../proxmox/port.ts'
import { quoteArg } from '../../../syntax/write-line.ts'
import { storageArgs } from '../../storage/storage-params.ts'

const texts = defineTexts({
  en: {
    lost: 'The join removed the definition of {storage} from {host}, but not its data. To add it again: `{line}`',
    absent: "{host} does not have the cluster's storage {storage}. To stop listing it there: `{line}`",
    unreachable:
      '{host} cannot use the shared storage {storage} now. Check that its server admits {host}: `storage show {storage}`',
    excluded: 'The shared storage {storage} is limited to other nodes. To use it on {host} too: `{line}`',
    unread: 'The storages of {host} could not be checked. See: `storage list`',
  },
  es: {
    lost: 'La unión quitó la definición de {storage} de {host}, pero no sus datos. Para agregarlo otra vez: `{line}`',
    absent: '{host} no tiene el almacenamiento {storage} del clúster. Para que ya no aparezca ahí: `{line}`',
    unreachable:
      '{host} no puede usar ahora el almacenamiento compartido {storage}. Revisa que su servidor admita a {host}: `storage show {storage}`',
    excluded:
      'El almacenamiento compartido {storage} está limitado a otros nodos. Para usarlo también en {host}: `{line}`',
    unread: 'No se pudieron revisar los almacenamientos de {host}. Mira: `storage list`',
  },
})

/** A storage that only the host had before the join. `line` is the chat command that adds it again. */
export interface LostStorage {
  storage: string
  line: string
}

export function describeLostStorage(host: string, { storage, type, content, options }: StorageConfig): LostStorage {
  // Drop `base`, the LUN on which an LVM volume group is created, because the group already exists.
  const { base: _, ...location } = options
  const args = Object.entries({ ...storageArgs(type, location), content: content.join(','), nodes: host })
  const words = args.flatMap(([name, value]) => (value ? `${name}:${quoteArg(value)}` : []))
  return { storage, line: `storage add ${storage} ${words.join(' ')}` }
}

/**
 * Returns a warning for each storage that the host has lost in the join, and for each of the cluster's that it can't
 * use.
 */
export async function warnOfLackingStorages(
  proxmox: ProxmoxPort,
  { host, members, lostStorages }: { host: string; members: readonly string[]; lostStorages: readonly LostStorage[] },
  language: Language,
): Promise<string[]> {
  const text = texts[language]
  const warnings = lostStorages.map((lost) => interpolate(text.lost, { ...lost, host }))

  const storageState = await observe(
    Promise.all([proxmox.storageConfig({ avoid: [host] }), proxmox.storageActivity(host)]),
  )
  if (!storageState.isKnown) return [...warnings, interpolate(text.unread, { host })]

  const [sections, activity] = storageState.value
  for (const { storage, shared, nodes } of sections.filter(({ disabled }) => !disabled)) {
    const otherNodes = (nodes ?? members).filter((node) => node !== host)
    const line = `storage update ${storage} nodes:${otherNodes.join(',')}`
    const isInactive = activity.some((row) => row.storage === storage && !row.active)
    const isExcluded = nodes !== undefined && !nodes.includes(host)

    // Suggest adding the host to a shared storage's nodes, or removing it from those of a local one that it doesn't
    // have.
    if (shared && isExcluded) warnings.push(interpolate(text.excluded, { host, storage, line: `${line},${host}` }))
    else if (shared && isInactive) warnings.push(interpolate(text.unreachable, { host, storage }))
    else if (isInactive) {
      const repair = otherNodes.length > 0 ? line : `storage remove ${storage}`
      warnings.push(interpolate(text.absent, { host, storage, line: repair }))
    }
  }
  return warnings
}
