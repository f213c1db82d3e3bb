/**
 * Chooses which Ceph release to install. Releases have both a number and a name: 19 is `squid`.
 *
 * Each version of Proxmox VE offers only a few releases, and a node that joins an existing Ceph must get the release
 * that the others run. So before installing anything, we check the choice against every node that doesn't have Ceph
 * yet.
 */
import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox, Version } from '../../../proxmox/port.ts'
import type { Survey } from './survey.ts'

const releaseNames: Readonly<Record<number, string>> = {
  15: 'octopus',
  16: 'pacific',
  17: 'quincy',
  18: 'reef',
  19: 'squid',
  20: 'tentacle',
}

/** The Ceph releases that a node can install. */
interface ReleaseOffer {
  /** Release names, oldest first. */
  releases: string[]
  recommended: string | undefined
}

/**
 * Returns the release that the cluster already has, or else the one the user asked for, or else Proxmox's
 * recommendation.
 * @throws UserError if `wanted` differs from the installed release, or a node without Ceph can't install the result
 */
export async function chooseRelease(
  proxmox: Proxmox,
  survey: Survey,
  wanted: string | undefined,
  options?: CallOptions,
): Promise<string> {
  const nodesWithoutCeph = survey.nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const [installed, offers] = await Promise.all([
    readInstalledRelease(proxmox, survey, nodesWithoutCeph, options),
    requestEach(nodesWithoutCeph, async (node) => ({ node, ...(await readOffer(proxmox, node, options)) })),
  ])

  const wantedName = wanted && toReleaseName(wanted)
  if (wantedName && installed && wantedName !== installed)
    throw new UserError('ceph-other-release', { release: installed })

  // Nodes may run different Proxmox versions, so look for a recommendation that all of them can install.
  const recommended = offers.flatMap((offer) => offer.recommended ?? [])
  const commonRecommendation = recommended.find((name) => offers.every(({ releases }) => releases.includes(name)))
  const release = installed ?? wantedName ?? commonRecommendation ?? recommended[0] ?? 'unknown'

  const offerWithoutRelease = offers.find(({ releases }) => !releases.includes(release))
  if (!offerWithoutRelease) return release
  const values = { node: offerWithoutRelease.node, release, releases: offerWithoutRelease.releases.join(', ') || '-' }
  throw new UserError(installed ? 'ceph-release-behind' : 'ceph-no-release', values)
}

/** Throws the user error `ceph-no-release` unless the node can install the `wanted` release. */
export async function requireOffered(
  proxmox: Proxmox,
  node: string,
  wanted: string,
  options: CallOptions,
): Promise<void> {
  const { releases } = await readOffer(proxmox, node, options)
  if (releases.includes(toReleaseName(wanted))) return
  throw new UserError('ceph-no-release', { node, release: wanted, releases: releases.join(', ') })
}

/** Normalizes a release that the user typed. For example, `Squid`, `19` and `19.2` all become `squid`. */
const toReleaseName = (typedRelease: string): string =>
  releaseNames[Number(typedRelease.split('.')[0])] ?? typedRelease.toLowerCase()

/** Returns the name of the newest release on any node, or `undefined` if there is none or we don't know its name. */
async function readInstalledRelease(
  proxmox: Proxmox,
  { nodes }: Survey,
  nodesWithoutCeph: string[],
  options?: CallOptions,
): Promise<string | undefined> {
  const reported = Object.entries(await proxmox.cephVersions(options)).filter(
    ([node]) => !nodesWithoutCeph.includes(node),
  )
  const versions = reported.map(([, version]) => version)

  // Until Ceph is initialized (after an interrupted setup, say), only the package list shows the release.
  const nodeWithCeph = nodes.find(({ name }) => !nodesWithoutCeph.includes(name))
  if (versions.length === 0 && nodeWithCeph) {
    const packages = await proxmox.installedPackages(nodeWithCeph.name, options)
    versions.push(...packages.filter(({ name }) => name === 'ceph').map(({ version }) => version))
  }

  const newestMajor = Math.max(...versions.map((version) => Number.parseInt(version, 10)))
  return releaseNames[newestMajor]
}

async function readOffer(proxmox: Proxmox, node: string, options?: CallOptions): Promise<ReleaseOffer> {
  try {
    const installable = (await proxmox.cephReleases(node, options)).filter(({ isInstallable }) => isInstallable)
    const recommended = installable.find(({ isDefault }) => isDefault) ?? installable.at(-1)
    return { releases: installable.map(({ name }) => name), recommended: recommended?.name }
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    return findKnownOffer((await proxmox.capabilities(options)).version)
  }
}

/** Returns hard-coded releases for older versions of Proxmox VE, whose API can't list them. */
function findKnownOffer({ major, minor }: Version): ReleaseOffer {
  if (major === 9 && minor < 2) return { releases: ['squid'], recommended: 'squid' }
  if (major >= 9) return { releases: ['squid', 'tentacle'], recommended: 'tentacle' }

  if (major === 7) {
    if (minor >= 3) return { releases: ['octopus', 'pacific', 'quincy'], recommended: 'pacific' }
    return { releases: ['octopus', 'pacific'], recommended: 'pacific' }
  }

  // The remaining cases are Proxmox VE 8.
  if (minor >= 3) return { releases: ['quincy', 'reef', 'squid'], recommended: 'squid' }
  if (minor >= 1) return { releases: ['quincy', 'reef'], recommended: 'reef' }
  return { releases: ['quincy'], recommended: 'quincy' }
}
