/**
 * Health check that finds nodes that run an older Proxmox VE than the newest node in their cluster. We only offer to
 * update a node within the same major version.
 *
 * It also reports, once per cluster, when an installed major version is no longer supported.
 */
import { requestEach } from '../../../core/parallel.ts'
import { type Check, defineFindingKind, type Finding, finding, type Result } from '../check.ts'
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

const unsupported = defineFindingKind({
  id: 'support-ended',
  severity: 'warning',
  en: {
    says: 'Support for Proxmox VE {major} ended on {lastDay}, so it gets no more security updates.',
    advice: "Run `{tool}` on each node with that version, and follow Proxmox's upgrade guide.",
  },
  es: {
    says: 'El soporte de Proxmox VE {major} terminó el {lastDay}, así que ya no recibe actualizaciones de seguridad.',
    advice: 'Ejecuta `{tool}` en cada nodo con esa versión y sigue la guía de actualización de Proxmox.',
  },
})

/**
 * When support for each major version ends, oldest first. The dates come from the notice in Proxmox's web interface
 * (Workspace.js), which doesn't have one for version 9 yet.
 */
const supportEnds = [
  { major: 7, lastDay: '2024-07-31', tool: 'pve7to8' },
  { major: 8, lastDay: '2026-08-31', tool: 'pve8to9' },
]

export const parseMajorVersion = (version: string): number => Number.parseInt(version, 10)

export const compareVersions = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true })

/** Reports the oldest installed major version that is no longer supported, since it has to be upgraded first. */
function findEndedSupport(installed: readonly string[], cluster: string, nowSeconds: number): Finding[] {
  const majors = installed.map(parseMajorVersion)
  const today = new Date(nowSeconds * 1000).toISOString().slice(0, 10)
  const ended = supportEnds.find(({ major, lastDay }) => majors.includes(major) && lastDay < today)
  return ended ? [finding(unsupported, cluster, ended)] : []
}

export const versions: Check = {
  id: 'versions',
  title: { en: 'Versions', es: 'Versiones' },
  kinds: [behind, unsupported],
  async checkCluster({ onlineNodes, readNodeVersion, cluster, nowSeconds }) {
    const results: Result[] = []
    const versionByNode = new Map<string, string>()
    await requestEach(onlineNodes, async (node) => {
      try {
        versionByNode.set(node, await readNodeVersion(node))
      } catch (error) {
        results.push(unknownAfter(error, node))
      }
    })

    const installed = [...versionByNode.values()].sort(compareVersions)
    const newest = installed.at(-1) ?? ''
    for (const [node, version] of versionByNode) {
      if (version === newest) continue
      const versionFinding = finding(behind, node, { node, version, newest })
      results.push(
        parseMajorVersion(version) === parseMajorVersion(newest)
          ? { ...versionFinding, fix: `node update ${node}` }
          : versionFinding,
      )
    }
    return [...results, ...findEndedSupport(installed, cluster, nowSeconds)]
  },
}
