/**
 * Finds the certificate and key files that Quorum cannot use, for `doctor`.
 *
 * `quorum doctor` is often run by root, who can read every file, while the bot runs as a user of its own. A bot that
 * cannot read a file does not start, so it cannot be asked. Its user is taken to be the owner of the data folder.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs'
import { type Config, type Env, locateKey } from '../../../config.ts'
import type { CertificateProblem, PemProblem } from '../../../features/doctor/certificate-checks.ts'
import { getOwnUid, nameUser, testReadAccess } from '../../system-users.ts'

interface CertificateFile {
  /** The key in `quorum.yaml`, or the environment variable, that names the file. */
  setting: string
  path: string
  /** Returns what is wrong with the file's text, if anything. */
  inspect(pem: string): PemProblem | undefined
}

interface Viewpoint {
  /** A running bot knows its user, and need not have the files that only workers read. */
  isBot: boolean
  dataDir: string
  env: Env
}

export function findCertificateProblems(config: Config, viewpoint: Viewpoint): CertificateProblem[] {
  const uid = viewpoint.isBot ? getOwnUid() : findBotUser(viewpoint.dataDir)

  return listFiles(config, viewpoint).flatMap((file) => {
    const problem = inspectFile(file, uid)
    return problem ? [{ ...problem, setting: file.setting, path: file.path, user: nameUser(uid) }] : []
  })
}

/**
 * Returns the user as whom the bot runs: the owner of the data folder. Returns this process's user if there is no
 * folder yet, or if that user is not root and may write to it, as with a container's volume that belongs to root.
 */
function findBotUser(dataDir: string): number {
  if (!existsSync(dataDir)) return getOwnUid()
  if (getOwnUid() !== 0 && isWritable(dataDir)) return getOwnUid()
  return statSync(dataDir).uid
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

function listFiles(
  { clusters, hosts, power, people, http }: Config,
  { isBot, dataDir, env }: Viewpoint,
): CertificateFile[] {
  const files: CertificateFile[] = []
  const addCertificate = (setting: string, path: string | undefined): void => {
    if (path) files.push({ setting, path, inspect: inspectCertificate })
  }

  if (http.tls) {
    const { cert, key } = http.tls
    addCertificate('http.tls.cert', cert)
    files.push({ setting: 'http.tls.key', path: key, inspect: (pem) => inspectKey(pem, cert) })
  }
  for (const [i, { tls }] of clusters.entries()) addCertificate(`clusters[${i}].tls.ca`, tls.ca)
  for (const [i, { tls }] of hosts.entries()) addCertificate(`hosts[${i}].tls.ca`, tls?.ca)
  for (const [node, { redfish }] of Object.entries(power))
    addCertificate(`power.${node}.redfish.tls.ca`, redfish?.tls?.ca)
  if (isBot) return files

  for (const [i, { ntfy }] of people.entries()) addCertificate(`people[${i}].ntfy.tls.ca`, ntfy?.tls?.ca)
  // This variable holds either a path or the certificate itself.
  if (!env.REDIS_CA?.includes('-----BEGIN')) addCertificate('REDIS_CA', env.REDIS_CA)
  addCertificate('NODE_EXTRA_CA_CERTS', env.NODE_EXTRA_CA_CERTS)

  // The signing key is no PEM file. Other checks test its content.
  const signingKey = locateKey({ env, dataDir })
  if (signingKey.kind === 'file')
    files.push({ setting: 'QUORUM_DATA/key', path: signingKey.file, inspect: () => undefined })
  return files
}

/** Checks that the user `uid` can read the file, and that it holds what it should. */
function inspectFile({ path, inspect }: CertificateFile, uid: number): PemProblem | undefined {
  const isOwnUser = uid === getOwnUid()

  let pem: string
  try {
    pem = readFileSync(path, 'utf8')
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException
    if (code !== 'EACCES' && code !== 'EPERM') return { kind: 'unreadable', code }
    return { kind: isOwnUser ? 'denied' : 'untested' }
  }

  const contentProblem = inspect(pem)
  if (contentProblem || isOwnUser) return contentProblem

  const access = testReadAccess(path, uid)
  if (access === 'allowed') return undefined
  return { kind: access === 'denied' ? 'denied' : 'untested' }
}

function parseCertificate(readPem: () => string): X509Certificate | undefined {
  try {
    return new X509Certificate(readPem())
  } catch {
    return undefined
  }
}

function inspectCertificate(pem: string): PemProblem | undefined {
  return parseCertificate(() => pem) ? undefined : { kind: 'no-certificate' }
}

function inspectKey(pem: string, certificatePath: string): PemProblem | undefined {
  try {
    const key = createPrivateKey(pem)

    // A certificate that cannot be read has a row of its own.
    const certificate = parseCertificate(() => readFileSync(certificatePath, 'utf8'))
    return certificate && !certificate.checkPrivateKey(key) ? { kind: 'other-key' } : undefined
  } catch {
    return { kind: 'no-key' }
  }
}
