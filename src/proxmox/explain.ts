import { Refused, Unavailable } from '../core/errors.ts'
import type { Values } from '../core/language.ts'
import {
  BadReply,
  CertificateMismatch,
  CertificateUntrusted,
  InvalidName,
  OutcomeUnknown,
  PveError,
  TfaRequired,
  Unreachable,
} from './errors.ts'

/**
 * Messages of Proxmox's API and task logs, and the code of our explanation. The first match wins. Named groups become the
 * values of the text.
 */
const explanations: readonly [message: RegExp, code: string][] = [
  [/unable to create (?:VM|CT) (?<vmid>\d+)[\s\S]*already exists/i, 'vmid-taken'],
  [/(?:VM|CT) (?<vmid>\d+) already exists/i, 'vmid-taken'],
  [/detected modified configuration|checksum mismatch \(file change by other user/i, 'changed-at-once'],
  [/ha groups have not been migrated yet/i, 'ha-groups-not-migrated'],
  [/service '(?<name>\w+:(?<guest>\d+))' in error state, must be disabled/i, 'ha-error-first'],
  [/nodes\/(?<node>[^/']+)\/pve-ssl\.pem' does not exist/, 'node-without-certificate'],
  [/no quorum|cluster not ready/i, 'no-quorum'],
  [/is locked \((?<lock>[\w-]+)\)/i, 'guest-locked'],
  // Locks that all nodes share. Each task holds them only for moments.
  [/cfs-lock 'storage-(?<storage>[^']+)' error: got lock request timeout/i, 'storage-busy'],
  [/cfs-lock '(?<lock>[^']+)' error: got lock request timeout/i, 'cluster-busy'],
  // The lock of a configuration, up to 30 s after a quick stop and start. `qm unlock` does not release it.
  [/can't lock file '[^']*-(?<vmid>\d+)\.(?:conf|lock)'/i, 'guest-busy'],
  [/(?:VM|CT) (?<vmid>\d+) already running/i, 'already-running'],
  [/(?:(?:VM|CT) (?<vmid>\d+) )?not running/i, 'not-running'],
  [/VM quit\/powerdown failed|shutdown.*timeout/i, 'shutdown-timeout'],
  [/checksum mismatch: got/i, 'checksum-mismatch'],
  [/download failed: exit code 3/i, 'no-space'],
  [/download failed: exit code/i, 'download-failed'],
  [/already used by volume group '(?<vg>[^']+)'/i, 'vg-of-another'],
  [/used as base of another storage/i, 'storage-base-used'],
  [/NT_STATUS_(?:LOGON_FAILURE|ACCESS_DENIED)|mount error\(13\)|error fetching datastores - 401/i, 'storage-login'],
  [/Cannot find datastore '(?<datastore>[^']+)'/i, 'no-datastore'],
  [/error fetching datastores - .*(?:fingerprint|certificate verify failed)/i, 'storage-fingerprint'],
  [/error fetching datastores - 5|couldn't connect to the cluster/i, 'storage-not-online'],
  [/still in use by linked clone/i, 'volume-linked'],
  [/can(?:'t|not) remove protected volume '(?<volume>[^']+)'/i, 'volume-protected'],
  [/does not support content type '(?<content>[^']+)'/i, 'content-not-taken'],
  [/no such volume group '?(?<vg>[^'\s]+)/i, 'no-volume-group'],
  [/cannot import '(?<pool>[^']+)'/i, 'no-zfs-pool'],
  [/directory '(?<path>[^']+)' does not exist or is unreachable/i, 'no-folder'],
  [/access denied by server while mounting/i, 'mount-refused'],
  [/storage '[^']*' is not online|portal .* is not reachable/i, 'storage-not-online'],
  [/insufficient free space|no space left|not enough (?:free )?space|too large for/i, 'no-space'],
  [/storage '[^']*' does not exist|storage .* is not (?:available|active)/i, 'no-such-storage'],
  [/volume '[^']*' does not exist|no such volume|no such logical volume/i, 'no-such-volume'],
]

/** The explanation of a message; undefined if there is none, so that only the message itself can be shown. */
export function explainLine(text: string): { code: string; values?: Values } | undefined {
  for (const [message, code] of explanations) {
    const match = message.exec(text)
    if (!match) continue
    const found = Object.entries(match.groups ?? {}).filter(([, value]) => value !== undefined)
    return found.length > 0 ? { code, values: Object.fromEntries(found) } : { code }
  }
  return undefined
}

/** Converts an error of this client into one that people understand, with Proxmox's message; undefined for other errors. */
export function explain(error: unknown, who: { cluster: string; user: string }): Refused | Unavailable | undefined {
  const service = `Proxmox ${who.cluster}`
  if (error instanceof Unreachable) return error
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return explainCertificate(error)
  if (error instanceof OutcomeUnknown) return new Unavailable('outcome-unknown', { service, cause: error })
  if (error instanceof TfaRequired) return new Refused('tfa', { user: error.user }, { cause: error })
  if (error instanceof BadReply) return new Refused('bad-reply', { service }, { raw: error.message, cause: error })
  if (error instanceof InvalidName) return new Refused('invalid-name', {}, { raw: error.message, cause: error })
  if (!(error instanceof PveError)) return undefined
  return explainPve(error, service, who)
}

/** Problems of a certificate that the cluster's CA file would not solve. */
const certificateCodes: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'certificate-expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'certificate-name',
}

function explainCertificate(error: CertificateMismatch | CertificateUntrusted): Refused {
  const code =
    error instanceof CertificateMismatch ? 'certificate' : (certificateCodes[error.code] ?? 'certificate-untrusted')
  const values = { endpoint: error.endpoint, host: new URL(error.endpoint).hostname }
  return new Refused(code, values, { raw: error.message, cause: error })
}

/** Of a reverse proxy that cannot reach the node. */
const gatewayErrors = [502, 503, 504]

function explainPve(error: PveError, service: string, who: { cluster: string; user: string }): Refused | Unavailable {
  const raw = `${error.status} ${error.text || error.reason}`.trim()
  const vmid = /\/(?:qemu|lxc)\/(\d+)/.exec(error.path)?.[1]
  const known = vmid === undefined ? {} : { vmid }
  const refused = (code: string, values: Values = {}) =>
    new Refused(code, { cluster: who.cluster, user: who.user, service, ...known, ...values }, { raw, cause: error })
  if (error.nodeUnreachable) return new Unavailable('node-unreachable', { service, cause: error })
  if (gatewayErrors.includes(error.status)) return new Unavailable('proxmox-unreachable', { service, cause: error })
  if (error.status === 401) return refused('unauthorized', { owner: who.user.split('!')[0] })
  if (error.status === 403) {
    if (/user != root@pam|need proper ticket/.test(error.text)) return refused('root-only')
    const [, path, privilege] = /\(([^,()]+), ([^()]+)\)/.exec(error.text) ?? []
    return path === undefined ? refused('forbidden-unsaid') : refused('forbidden', { path, privilege })
  }
  const fields = Object.entries(error.fields)
  if (fields.length > 0) {
    return refused('rejected-parameters', {
      fields: fields.map(([name, text]) => `${name}: ${text.trim()}`).join('; '),
    })
  }
  const cause = explainLine(error.text)
  return cause ? refused(cause.code, cause.values) : refused('proxmox-refused')
}
