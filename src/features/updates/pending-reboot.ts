/**
 * Detects whether a node needs a reboot to run a newly installed kernel. Used by `node update` and the health check.
 */
import type { InstalledPackage } from '../../proxmox/replies/packages.ts'

/**
 * Matches a kernel image package such as `proxmox-kernel-6.8.12-4-pve-signed`, and captures its release as `uname -r`
 * prints it. Doesn't match metapackages such as `proxmox-kernel-6.8`.
 */
const kernelImage = /^(?:proxmox|pve)-kernel-(\d.*-pve)(?:-signed)?$/

const compareReleases = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true })

/**
 * Returns the newest installed kernel if the node is running an older one, and otherwise `undefined`. The API doesn't
 * tell us whether the older kernel is pinned on purpose.
 */
export function findPendingKernel(runningKernel: string, packages: readonly InstalledPackage[]): string | undefined {
  return packages
    .filter(({ state }) => state === 'Installed')
    .flatMap(({ name }) => kernelImage.exec(name)?.[1] ?? [])
    .filter((release) => compareReleases(release, runningKernel) > 0)
    .sort(compareReleases)
    .at(-1)
}
