import type { SimNode } from '../model.ts'

const VERSIONS: Record<string, string> = {
  pacific: '16.2.15',
  quincy: '17.2.8',
  reef: '18.2.7',
  squid: '19.2.3',
  tentacle: '20.2.0',
}

/** The effect of a successful `pveceph install`. @throws RangeError for an unknown release */
export function installCeph(node: SimNode, release = 'squid'): void {
  const version = VERSIONS[release]
  if (version === undefined) throw new RangeError(`unsupported ceph version: ${release}`)
  node.cephPackages = { release, version }
}
