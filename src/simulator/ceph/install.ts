/** The Ceph releases that the simulated Proxmox offers. Installing one only records its version on the node. */
import type { SimNode } from '../model/model.ts'

const VERSIONS: Record<string, string> = {
  octopus: '15.2.17',
  pacific: '16.2.15',
  quincy: '17.2.8',
  reef: '18.2.7',
  squid: '19.2.3',
  tentacle: '20.2.0',
}

/** Returns the list of releases as Proxmox VE 9.2 reports it on amd64. */
export const listReleases = (): Record<string, string | number>[] =>
  Object.entries(VERSIONS).map(([release, version]) => ({
    release,
    version: version.replace(/\.\d+$/, ''),
    available: Number(release === 'squid' || release === 'tentacle'),
    'is-default': Number(release === 'tentacle'),
    unsupported: 0,
  }))

/**
 * Applies the result of a successful `pveceph install`.
 *
 * @throws RangeError for an unknown release
 */
export function installCeph(node: SimNode, release = 'squid'): void {
  const version = VERSIONS[release]
  if (version === undefined) throw new RangeError(`unsupported ceph version: ${release}`)
  node.cephPackages = { release, version }
}
