/**
 * Tests from outside whether a service of a guest answers, so that a drill can measure the downtime that users notice,
 * and the watcher can report a guest that hangs.
 *
 * A probe is a TCP port or a URL, configured for a guest in quorum.yaml. It must not become a way to reach Quorum's own
 * machine, so loopback and link-local addresses are refused, also when a host name resolves to one. Only the lab, whose
 * simulated guests listen on this machine, may use them.
 */
import { lookup } from 'node:dns'
import { request as http } from 'node:http'
import { request as https } from 'node:https'
import { connect, isIP, type LookupFunction } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type ClusterScope, findEntry, onlyCluster, toAmbiguityError } from '../../../cluster/nodes/ownership.ts'
import { isLinkLocal, isLoopback } from '../../../config/address.ts'
import { listEntries } from '../../../config/entry-keys.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { SignalOutcome } from './signals.ts'

/** Where a service of a guest answers: a TCP port, or a URL. */
export interface ProbeAddress {
  tcp?: { host: string; port: number } | undefined
  http?: string | undefined
}

type IsAllowed = (ip: string) => boolean

export interface Probes {
  /** Asks the probes of these guests once. Guests without a probe are not in the answer. */
  probe(sids: readonly string[]): Promise<Record<string, boolean>>
  /** @throws UserError `ambiguous-entry` if the probe of one of these guests may be another cluster's */
  refuseAmbiguousProbes(sids: readonly string[]): Promise<void>
  /** For the watcher, which waits longer than a drill, and must tell a service that is down from a probe that cannot be used. */
  watchProbe(sid: string): Promise<SignalOutcome>
}

/** Asks the probes of the configuration. The lab has one for each guest that runs, at a port of this machine. */
export function openProbes(
  configured: Readonly<Record<string, ProbeAddress>>,
  labControl: string | undefined,
  scope: { cluster: string; read(): Promise<ClusterScope> },
): Probes {
  const entries = listEntries(configured)

  // The other clusters are read at most once, and only for an entry that names no cluster.
  let pendingScope: Promise<ClusterScope> | undefined
  const lookUp = async (sid: string) => {
    const result = findEntry('probes', entries, sid, { ...onlyCluster, cluster: scope.cluster })
    if (result.kind === 'none' || result.entry.cluster !== undefined) return result

    pendingScope ??= scope.read()
    return findEntry('probes', entries, sid, await pendingScope)
  }

  // In the lab the services of guests run on this machine; elsewhere no probe may connect to this machine or its link.
  const isAllowed = (address: string) => labControl !== undefined || isRemoteAddress(address)

  const labAddresses = new Map<string, Promise<ProbeAddress | undefined>>()
  const findAddress = async (sid: string): Promise<ProbeAddress | undefined> => {
    const result = await lookUp(sid)
    if (result.kind === 'own') return result.entry.value
    if (labControl === undefined) return undefined

    const pendingAddress = labAddresses.get(sid) ?? fetchLabAddress(labControl, sid)
    labAddresses.set(sid, pendingAddress)
    return pendingAddress
  }

  return {
    async refuseAmbiguousProbes(sids) {
      for (const sid of sids) {
        const result = await lookUp(sid)
        if (result.kind === 'ambiguous') throw toAmbiguityError(result.ambiguity)
      }
    },
    async watchProbe(sid) {
      if ((await lookUp(sid)).kind === 'ambiguous') return 'ambiguous'

      // The ports of a lab change when it is reset.
      labAddresses.delete(sid)
      const address = await findAddress(sid)
      return address ? askProbe(address, isAllowed, watchTimeoutMs) : 'probe-error'
    },
    async probe(sids) {
      const answers = sids.map(async (sid) => {
        const address = await findAddress(sid)
        return address ? [[sid, await probe(address, isAllowed)] as const] : []
      })
      return Object.fromEntries((await Promise.all(answers)).flat())
    },
  }
}

/** An IPv4 address may be written as an IPv6 one. */
const isRemoteAddress = (address: string): boolean => {
  const unmapped = address.replace(/^::ffff:(?=\d+\.)/i, '')
  return !isLoopback(unmapped) && !isLinkLocal(unmapped)
}

async function fetchLabAddress(control: string, sid: string): Promise<ProbeAddress | undefined> {
  const url = `${control}/api/lab/guests/${sid.slice(sid.indexOf(':') + 1)}/probe`
  const response = await bestEffort(fetch(url), 'a guest without a probe gets no measurement')
  return response?.ok ? ((await response.json()) as ProbeAddress) : undefined
}

/** A drill asks four times a second, and wants to see even a short gap. */
const drillTimeoutMs = 1000
/** A busy service may be slow without being down. */
const watchTimeoutMs = 10_000

/** Whether a probe answers within a drill's short time. Whatever else happens counts as no answer. */
export const probe = async (address: ProbeAddress, isAllowed: IsAllowed): Promise<boolean> =>
  (await askProbe(address, isAllowed, drillTimeoutMs)) === 'answer'

/**
 * Whether a TCP port accepts a connection, or a URL answers with a status below 500. Redirects are not followed. `isAllowed`
 * is asked about every address that a name resolves to; if it refuses one, nothing is connected.
 */
export async function askProbe(address: ProbeAddress, isAllowed: IsAllowed, timeoutMs: number): Promise<SignalOutcome> {
  const url = address.http === undefined ? undefined : new URL(address.http)
  const host = address.tcp?.host ?? url?.hostname.replace(/^\[|\]$/g, '') ?? ''
  // Node looks up names only, not addresses.
  if (isIP(host) !== 0 && !isAllowed(host)) return 'forbidden-address'

  const options = { lookup: lookupAllowed(isAllowed), timeoutMs }
  if (address.tcp) return probeTcp(address.tcp, options)
  return url === undefined ? 'probe-error' : probeHttp(url, options)
}

interface ConnectOptions {
  lookup: LookupFunction
  timeoutMs: number
}

function probeTcp(address: { host: string; port: number }, options: ConnectOptions): Promise<SignalOutcome> {
  return new Promise((resolve) => {
    const socket = connect({ ...address, timeout: options.timeoutMs, lookup: options.lookup })
    const end = (outcome: SignalOutcome): void => {
      socket.destroy()
      resolve(outcome)
    }
    socket.once('connect', () => end('answer'))
    socket.once('error', (error) => end(classifyError(error)))
    socket.once('timeout', () => end('miss'))
  })
}

function probeHttp(url: URL, { lookup, timeoutMs }: ConnectOptions): Promise<SignalOutcome> {
  return new Promise((resolve) => {
    const send = url.protocol === 'https:' ? https : http
    const signal = AbortSignal.timeout(timeoutMs)
    const request = send(url, { lookup, signal, agent: false, headers: { connection: 'close' } })
    request.once('response', (response) => {
      response.destroy()
      resolve((response.statusCode ?? 500) < 500 ? 'answer' : 'miss')
    })
    request.once('error', (error) => {
      const isUntrusted = request.socket instanceof TLSSocket && Boolean(request.socket.authorizationError)
      resolve(isUntrusted ? 'certificate' : classifyError(error))
    })
    request.end()
  })
}

class ForbiddenAddress extends Error {}

const noAnswerCode = /^(?:E(?:CONNREFUSED|CONNRESET|PIPE|TIMEDOUT|HOSTUNREACH|HOSTDOWN|NETUNREACH)|ABORT_ERR)$/

/** Only a connection that fails is a miss. A name that does not resolve, for example, says nothing about the guest. */
function classifyError(error: NodeJS.ErrnoException): SignalOutcome {
  if (error instanceof ForbiddenAddress) return 'forbidden-address'
  return noAnswerCode.test(error.code ?? '') ? 'miss' : 'probe-error'
}

/** Checks the address in the same look-up that the connection uses, so that it cannot change in between. */
const lookupAllowed =
  (isAllowed: IsAllowed): LookupFunction =>
  (name, options, done) =>
    lookup(name, { ...options, all: true }, (error, result) => {
      if (error) return done(error, [])
      const refused = result.find(({ address }) => !isAllowed(address))
      if (refused) return done(new ForbiddenAddress(`${name} is ${refused.address}, which is not allowed`), [])
      const [first] = result
      if (options.all) return done(null, result)
      done(null, first!.address, first!.family)
    })
