/**
 * Health check: finds nodes that run an older Proxmox VE than the newest node of their cluster. An update is offered
 * only within the same major version.
 */
import { requestEach } from '../../../core/parallel.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknownAfter } from '../unknown.ts'

const behind = defineFindingKind({
  id: 'version-behind',
  severity: 'warning',
  en: {
    says: '{node} runs Proxmox VE {version}, another node {newest}.',
    button: 'Update',
    advice: "For a new major version, follow Proxmox's upgrade guide.",
  },
  es: {
    says: '{node} tiene Proxmox VE {version}; otro nodo, {newest}.',
    button: 'Actualizar',
    advice: 'Para una nueva versión mayor, sigue la guía de actualización de Proxmox.',
  },
})

const parseMajorVersion = (version: string): number => Number.parseInt(version, 10)

export const versions: Check = {
  id: 'versions',
  title: { en: 'Versions', es: 'Versiones' },
  kinds: [behind],
  async checkCluster({ onlineNodes, readNodeVersion }) {
    const results: Result[] = []
    const versionByNode = new Map<string, string>()
    await requestEach(onlineNodes, async (node) => {
      try {
        versionByNode.set(node, await readNodeVersion(node))
      } catch (error) {
        results.push(unknownAfter(error, node))
      }
    })
    const [newest = ''] = [...versionByNode.values()].sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    for (const [node, version] of versionByNode) {
      if (version === newest) continue
      const versionFinding = finding(behind, node, { node, version, newest })
      results.push(
        parseMajorVersion(version) === parseMajorVersion(newest)
          ? { ...versionFinding, fix: `node update ${node}` }
          : versionFinding,
      )
    }
    return results
  },
}
