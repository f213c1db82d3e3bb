import { PveError } from '../../proxmox/errors.ts'
import { type Check, finding, type Kind, quote } from '../check.ts'
import { unknown } from '../unknown.ts'

const unhealthy: Kind = {
  id: 'zfs-unhealthy',
  severity: 'critical',
  en: {
    says: 'ZFS pool {pool} on {node} is {health}.',
    advice: 'On the node, `zpool status -x` names the disk to replace.',
  },
  es: {
    says: 'El pool ZFS {pool} en {node} está {health}.',
    advice: 'En el nodo, `zpool status -x` indica qué disco reemplazar.',
  },
}

export const zfs: Check = {
  id: 'zfs',
  title: { en: 'ZFS', es: 'ZFS' },
  kinds: [unhealthy],
  async checkNode({ proxmox }, node) {
    const pools = await proxmox.zfsPools(node).catch((error) => {
      if (error instanceof PveError && error.text.includes('not installed')) return []
      throw error
    })
    return pools
      .filter(({ health }) => health !== 'ONLINE')
      .map(({ name: pool, health }) => {
        const subject = `${node}/${pool}`
        if (health === 'UNKNOWN') return unknown('no-answer', subject)
        return finding(unhealthy, subject, { node, pool, health: quote(health) })
      })
  },
}
