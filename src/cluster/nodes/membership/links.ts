/**
 * Helpers for corosync links: the up to eight networks over which the nodes of a cluster exchange heartbeats and votes.
 * A link has the same number on every node, and each node has its own address on it, such as `link0: 10.0.0.1`.
 */
import { UserError } from '../../../core/errors.ts'
import { shellOptions } from '../../../core/shell.ts'

export const linkNames = ['link0', 'link1', 'link2', 'link3', 'link4', 'link5', 'link6', 'link7'] as const
export type LinkName = (typeof linkNames)[number]

/** Addresses by the name of their link, as the Proxmox API takes them. */
export type Links = { [name in LinkName]?: string | undefined }

/** Builds an object with an entry for each link, such as its argument or its help text. */
export function forEachLink<T>(create: (number: number) => T): Record<LinkName, T> {
  return Object.fromEntries(linkNames.map((name, number) => [name, create(number)])) as Record<LinkName, T>
}

/** The links that have an address, link 0 first. */
export function listLinks(links: Links): [name: LinkName, address: string][] {
  return linkNames.flatMap((name) => (links[name] === undefined ? [] : [[name, links[name]] as [LinkName, string]]))
}

/** `link0: 10.0.0.1, link2: 10.0.2.1`. */
export const describeLinks = (links: Links): string =>
  listLinks(links)
    .map(([name, address]) => `${name}: ${address}`)
    .join(', ')

/** The options of `pvecm`, each after a space. */
export const linkOptions = (links: Links): string =>
  listLinks(links)
    .map(([name, address]) => ` ${shellOptions({ [name]: address })}`)
    .join('')

/**
 * The links to create a cluster with. Proxmox takes the host's own address for link 0 only if no link is given at all, so
 * it is added here when a second link is. If that second link is the host's own address, it stays the only one.
 * @throws UserError `same-link-address`
 */
export function completeLinks({ link0, link1 }: Links, host: { name: string; ip: string | undefined }): Links {
  if (link1 === undefined) return { link0 }
  if (link0 === link1) throw new UserError('same-link-address', { host: host.name, address: link1 })
  if (link0 !== undefined) return { link0, link1 }
  return host.ip === link1 ? { link1 } : { link0: host.ip, link1 }
}
