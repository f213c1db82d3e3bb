/**
 * Helpers for corosync links, the networks (up to eight) over which a cluster's nodes exchange heartbeats and votes. A
 * link has the same number on every node, and each node has its own address on it, such as `link0: 10.0.0.1`.
 */
import { UserError } from '../../../core/errors.ts'
import { shellOptions } from '../../../core/shell.ts'

export const linkNames = ['link0', 'link1', 'link2', 'link3', 'link4', 'link5', 'link6', 'link7'] as const
export type LinkName = (typeof linkNames)[number]

/** A node's address on each link, in the form that the Proxmox API expects. */
export type Links = { [name in LinkName]?: string | undefined }

/** Builds an object with one entry per link, such as a command argument or a help text for each. */
export function forEachLink<T>(create: (number: number) => T): Record<LinkName, T> {
  return Object.fromEntries(linkNames.map((name, number) => [name, create(number)])) as Record<LinkName, T>
}

/** Returns the links that have an address, sorted by number. */
export function listLinks(links: Links): [name: LinkName, address: string][] {
  return linkNames.flatMap((name) => (links[name] === undefined ? [] : [[name, links[name]] as [LinkName, string]]))
}

/** Formats the links for display, such as `link0: 10.0.0.1, link2: 10.0.2.1`. */
export const describeLinks = (links: Links): string =>
  listLinks(links)
    .map(([name, address]) => `${name}: ${address}`)
    .join(', ')

/** Formats the links as `pvecm` options, each with a leading space. */
export const linkOptions = (links: Links): string =>
  listLinks(links)
    .map(([name, address]) => ` ${shellOptions({ [name]: address })}`)
    .join('')

/**
 * Returns the links to create a cluster with. Proxmox only defaults link 0 to the host's address if no link is given at
 * all, so we fill it in when the user gave just `link1`. If `link1` already is the host's address, it remains the only
 * link.
 * @throws UserError `same-link-address` if both links have the same address.
 */
export function completeLinks({ link0, link1 }: Links, host: { name: string; ip: string | undefined }): Links {
  if (link1 === undefined) return { link0 }
  if (link0 === link1) throw new UserError('same-link-address', { host: host.name, address: link1 })
  if (link0 !== undefined) return { link0, link1 }
  return host.ip === link1 ? { link1 } : { link0: host.ip, link1 }
}
