/**
 * Checks the certificate and key files that the configuration refers to, for the `doctor` command. It reports files
 * that are missing, unreadable or invalid.
 *
 * `quorum doctor` is often run by root, who can read every file, while the bot runs as its own user. We can't ask the
 * bot, because it doesn't start if it can't read a file. So we assume that the bot runs as the owner of the data
 * folder, and check that user's access.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs'
import { type Config, type Env, locateKey } from '../../../config.ts'
import type { CertificateProblem, PemProblem } from '../../../features/doctor/certificate-checks.ts'
import { getOwnUid, nameUser, testReadAccess } from '../../system-users.ts'

interface CertificateFile {
  /** The `quorum.yaml` key or environment variable that specifies the file. */
  setting: string
  path: string
  /** Returns the problem with the file's contents, or `undefined` if there is none. */
  inspect(pem: string): PemProblem | undefined
}

interface ProcessInfo {
  /**
   * Whether the check runs inside the bot. If so, we know the bot's user, and skip the files that the bot may not need.
   */
  isBot: boolean
  dataDir: string
  env: Env
}

export function findCertificateProblems(config: Config, processInfo: ProcessInfo): CertificateProblem[] {
  const uid = processInfo.isBot ? getOwnUid() : findBotUser(processInfo.dataDir)

  return listFiles(config, processInfo).flatMap((file) => {
    const problem = inspectFile(file, uid)
    return problem ? [{ ...problem, setting: file.setting, path: file.path, user: nameUser(uid) }] : []
  })
}

/**
 * Guesses the UID that the bot runs as, which is normally the owner of the data folder.
 *
 * Returns this process's UID instead if the folder doesn't exist yet, or if we aren't root but can write to it. The
 * latter happens with a container volume that belongs to root.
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
  { isBot, dataDir, env }: ProcessInfo,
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
  // `REDIS_CA` holds either a path or the certificate itself.
  if (!env.REDIS_CA?.includes('-----BEGIN')) addCertificate('REDIS_CA', env.REDIS_CA)
  addCertificate('NODE_EXTRA_CA_CERTS', env.NODE_EXTRA_CA_CERTS)

  // The signing key isn't a PEM file, so only check that it's readable. Other checks test its contents.
  const signingKey = locateKey({ env, dataDir })
  if (signingKey.kind === 'file')
    files.push({ setting: 'QUORUM_DATA/key', path: signingKey.file, inspect: () => undefined })
  return files
}

/** Checks that the user `uid` can read the file and that its contents are valid. Returns `undefined` if so. */
function inspectFile({ path, inspect }: CertificateFile, uid: number): PemProblem | undefined {
  const isOwnUser = uid === getOwnUid()

  let pem: string
  try {
    pem = readFileSync(path, 'utf8')
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException
    if (code !== 'EACCES' && code !== 'EPERM') return { kind: 'unreadable', code }
    // Being denied ourselves says nothing about another user's access.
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

/** Checks that `pem` is a private key and that it matches the certificate. */
function inspectKey(pem: string, certificatePath: string): PemProblem | undefined {
  try {
    const key = createPrivateKey(pem)

    // Ignore an unreadable certificate here, because it is reported separately.
    const certificate = parseCertificate(() => readFileSync(certificatePath, 'utf8'))
    return certificate && !certificate.checkPrivateKey(key) ? { kind: 'other-key' } : undefined
  } catch {
    return { kind: 'no-key' }
  }
}
