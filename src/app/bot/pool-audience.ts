/**
 * Keeps a web chat card from roles that are limited to pools if it names a guest outside those pools.
 *
 * A card about one guest is meant for the roles that cover its pool. But it can mention other guests: an admin's plan
 * may warn that another guest has the same address, and Proxmox's own errors and logs name whatever they like. So we
 * check the finished card, just before it is stored.
 */
import type { ShownCard } from '../../chat/cards.ts'
import type { webSender } from '../../chat/web/sender.ts'
import type { Guest } from '../../core/guests/find.ts'
import type { Audience, Message } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { withCache } from '../../proxmox/cache.ts'
import { completionCaching, type Readers } from '../channels.ts'

/** Matches a VMID in the forms `VM 100`, `ct:100` and `base-100-disk-0`. A number alone could be anything. */
const vmidPattern = /\b(?:vm|ct|base|subvol|qemu|lxc)[ :-](\d+)/g

/** Wraps the web chat's sender, so that it stores each card with a checked audience. */
export function withPoolCheck(sender: ReturnType<typeof webSender>, readers: Readers): ReturnType<typeof webSender> {
  // Cache the lists of guests, because a job updates its card many times.
  const cachedReaders = new Map(readers.names.map((name) => [name, withCache(readers.get(name), completionCaching)]))

  async function check(card: ShownCard): Promise<ShownCard> {
    const { audience, message } = card
    if (audience?.cluster === undefined) return card
    return { ...card, audience: await checkPoolAudience(audience, message, cachedReaders.get(audience.cluster)) }
  }

  return {
    ...sender,
    post: async (card) => sender.post(await check(card)),
    edit: async (card) => sender.edit(await check(card)),
  }
}

/** Returns the audience without its pools, unless the cluster shows that the message names no guest outside them. */
export async function checkPoolAudience(
  audience: Audience,
  message: Message,
  proxmox: ProxmoxPort | undefined,
): Promise<Audience> {
  const { pools, ...wholeCluster } = audience
  if (pools === undefined) return audience

  const resources = await proxmox?.pace.tryWithin('urgent', () => proxmox.resources())
  if (!resources) return wholeCluster

  // Proxmox only adds a new guest to its pool at the end, so skip the guests that are still being created.
  const finishedGuests = resources.guests.filter(({ lock }) => lock !== 'create' && lock !== 'clone')
  const otherGuests = finishedGuests.filter(({ pool }) => pool === undefined || !pools.includes(pool))
  return namesAny(message, otherGuests) ? wholeCluster : audience
}

function namesAny(message: Message, guests: readonly Guest[]): boolean {
  const text = listTexts(message).join(' ').toLowerCase()
  // A guest's name can contain dots and hyphens, but doesn't begin or end with one.
  const words = new Set(text.match(/[a-z\d]+(?:[.-]+[a-z\d]+)*/g))
  const labelledVmids = [...text.matchAll(vmidPattern)].map(([, vmid]) => vmid)
  // In a quoted command, such as `vm stop 100`, a VMID has no label.
  const commandNumbers = (text.match(/`[^`]*`/g) ?? []).flatMap((command) => command.match(/\b\d+\b/g) ?? [])
  const vmids = new Set([...labelledVmids, ...commandNumbers].map(Number))
  return guests.some(({ name, vmid }) => words.has(name.toLowerCase()) || vmids.has(vmid))
}

function listTexts(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listTexts) : []
}
