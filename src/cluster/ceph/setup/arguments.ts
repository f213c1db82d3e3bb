/** The arguments that `ceph plan` and `ceph setup` share. */
import { arg } from '../../../core/values/args.ts'
import type { SetupRequest } from './layout.ts'

export const layoutArgs = { disks: arg.text().optional(), nodes: arg.text().optional(), network: arg.text().optional() }

type LayoutArgs = { [Name in keyof typeof layoutArgs]?: string | undefined }

/** An empty list means all disks or nodes. So empty entries stay, and the plan refuses a list that is only a comma. */
const splitList = (text: string | undefined): string[] => text?.split(/[,;\s]+/) ?? []

export const readLayoutArgs = ({ disks, nodes, network }: LayoutArgs): SetupRequest => ({
  disks: splitList(disks),
  nodes: splitList(nodes),
  network,
  mayWipe: false,
})

/** The chat command for a request. It never has `wipe:yes`, which people must type themselves. */
export function setupCommand({ storage, disks, nodes, network, release }: SetupRequest): string {
  const values = { name: storage, disks: disks.join(','), nodes: nodes.join(','), network, release }
  const givenValues = Object.entries(values).filter(([, value]) => value)
  return ['ceph setup', ...givenValues.map(([name, value]) => `${name}:${value}`)].join(' ')
}
