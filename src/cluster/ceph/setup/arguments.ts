/** Parses and formats the arguments shared by `ceph plan` and `ceph setup`, such as `disks:sdb,sdc nodes:pve1,pve2`. */
import { arg } from '../../../core/values/args.ts'
import type { SetupRequest } from './layout.ts'

export const layoutArgs = { disks: arg.text().optional(), nodes: arg.text().optional(), network: arg.text().optional() }

type LayoutArgs = { [Name in keyof typeof layoutArgs]?: string | undefined }

/**
 * Splits a list at commas, semicolons and whitespace. Keeps empty entries on purpose: an empty list means all disks or
 * nodes, so a lone comma must be rejected later instead of selecting everything.
 */
const splitList = (text: string | undefined): string[] => text?.split(/[,;\s]+/) ?? []

export const readLayoutArgs = ({ disks, nodes, network }: LayoutArgs): SetupRequest => ({
  disks: splitList(disks),
  nodes: splitList(nodes),
  network,
  mayWipe: false,
})

/** Builds the `ceph setup` chat command for a request. Never includes `wipe:yes`, which users must type themselves. */
export function setupCommand({ storage, disks, nodes, network, release }: SetupRequest): string {
  const values = { name: storage, disks: disks.join(','), nodes: nodes.join(','), network, release }
  const givenValues = Object.entries(values).filter(([, value]) => value)
  return ['ceph setup', ...givenValues.map(([name, value]) => `${name}:${value}`)].join(' ')
}
