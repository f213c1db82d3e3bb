import type { InstalledPackage } from '../../proxmox/replies/packages.ts'

/** The release in the name of a kernel image, as `uname -r` prints it. Metapackages such as `proxmox-kernel-6.8` have none. */
const kernelImage = /^(?:proxmox|pve)-kernel-(\d.*-pve)(?:-signed)?$/

const compareReleases = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true })

/**
 * The newest installed kernel if the node runs an older one, and so needs a reboot. The API does not show whether the older
 * one is pinned.
 */
export function findPendingKernel(runningKernel: string, packages: readonly InstalledPackage[]): string | undefined {
  return packages
    .filter(({ state }) => state === 'Installed')
    .flatMap(({ name }) => kernelImage.exec(name)?.[1] ?? [])
    .filter((release) => compareReleases(release, runningKernel) > 0)
    .sort(compareReleases)
    .at(-1)
}
