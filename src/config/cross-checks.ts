/**
 * Validates the rules of quorum.yaml that involve several values, and so can't be expressed in a single value's schema.
 * Examples are a role for a user who isn't listed under `people`, or an on-call policy that uses a pager when none is
 * configured.
 *
 * The checks run on the raw data even if schema validation failed, so that the user sees every error in one go.
 * `ConfigValue` therefore tolerates missing keys and wrong types, and carries a path that is later turned into a line
 * number. Each check is a generator of errors, which say what is wrong and what to write instead.
 */
import { closestMatches } from '../core/closest-matches.ts'
import { parseDurationMs } from '../core/values/duration.ts'
import { hostAndPort, hostOf, isLinkLocal, isLoopback } from './address.ts'
import { parseEntryKey } from './entry-keys.ts'
import type { Path, PathFault } from './faults.ts'
import type { ProcessRole } from './secret-places.ts'
import { isMap } from './shorthands.ts'
import { upsRuleDefaults } from './ups-kinds.ts'

/** A value in the file, with its path. It can have any type, because the file may not have passed validation. */
class ConfigValue {
  readonly value: unknown
  readonly path: Path

  constructor(value: unknown, path: Path = []) {
    this.value = value
    this.path = path
  }

  /** Returns the child at `key`. If the file doesn't have that key, the result's `value` is `undefined`. */
  at(key: string): ConfigValue {
    const child = isMap(this.value) && Object.hasOwn(this.value, key) ? this.value[key] : undefined
    return new ConfigValue(child, [...this.path, key])
  }

  /** Returns every value that matches a pattern such as `clusters.*.name`, where `*` is any list item or map entry. */
  all(pattern: string): ConfigValue[] {
    let matches: ConfigValue[] = [this]
    for (const key of pattern.split('.')) {
      matches = matches.flatMap((parent) => (key === '*' ? parent.#entries() : [parent.at(key)]))
    }
    return matches.filter(({ isGiven }) => isGiven)
  }

  #entries(): ConfigValue[] {
    if (Array.isArray(this.value)) return this.value.map((item, i) => new ConfigValue(item, [...this.path, i]))
    return isMap(this.value) ? Object.keys(this.value).map((key) => this.at(key)) : []
  }

  /** The value if it is a string, normalized to NFC in the same way as the schema normalizes names. */
  get text(): string | undefined {
    return typeof this.value === 'string' ? this.value.normalize('NFC') : undefined
  }

  get isGiven(): boolean {
    return this.value !== undefined
  }

  /** Creates an error at this value's path. `says` continues a sentence that starts with the path. */
  finding(says: string, hint: string): PathFault {
    return { path: this.path, says, hint }
  }
}

/**
 * Runs all checks, which look for undefined names, duplicates and sections that depend on each other.
 * @param data the file's contents with `${…}` references resolved, and without the secrets that this process doesn't
 *   use
 * @param written the contents as written, including those secrets
 */
export function crossChecks(data: unknown, written: unknown, role: ProcessRole): PathFault[] {
  const file = new ConfigValue(data)
  const withAllSecrets = new ConfigValue(written)

  return [
    ...checkDuplicates(file),
    ...checkNames(file, role),
    ...checkClusterTokens(withAllSecrets),
    ...checkWebSignIn(file),
    ...checkSlackTokens(file, role),
    ...checkContacts(withAllSecrets),
    ...checkOncallPolicy(file),
    ...checkPowerSources(withAllSecrets),
    ...checkUpsRules(file),
    ...checkRunsQuorumOn(file),
    ...checkProbes(file, role),
    ...checkInstallations(withAllSecrets),
  ]
}

function* checkDuplicates(file: ConfigValue): Iterable<PathFault> {
  yield* findRepeated(file.all('clusters.*.name'), 'is the name of another cluster too')
  yield* findRepeated(file.all('clusters.*.endpoints.*'), 'is listed already')
  yield* checkHostNames(file.all('hosts.*'))
  yield* findRepeated(file.all('people.*.name'), 'is the name of another person too')
  yield* findRepeated(file.all('people.*.ids.*'), 'is listed already, and belongs to one person')

  const listeners = ['chat.web', 'http', 'http.monitoring', 'http.install'].flatMap((at) => file.all(`${at}.listen`))
  // Port 0 lets the operating system pick a free port, so it can't conflict.
  const withFixedPort = listeners.filter(({ text }) => !text?.endsWith(':0'))
  yield* findRepeated(withFixedPort, 'is taken by another listener of this file')
}

/** Checks that host names are unique within each cluster, and among all hosts that have `install`. */
function* checkHostNames(hosts: ConfigValue[]): Iterable<PathFault> {
  const getCluster = (host: ConfigValue) => host.at('cluster').text
  const getName = (host: ConfigValue) => host.at('name')
  for (const cluster of new Set(hosts.map(getCluster))) {
    const names = hosts.filter((host) => getCluster(host) === cluster).map(getName)
    yield* findRepeated(names, 'is the name of another host too')
  }

  // The installer identifies its host by name alone and then erases a disk, so these must be unique across clusters.
  const installable = hosts.filter((host) => host.at('install').isGiven)
  yield* findRepeated(installable.map(getName), 'is the name of another host with install too')
}

/** Parses the key of a `power` or `probes` entry, such as `test/pve2`, into a name and an optional cluster. */
const parseKey = ({ path }: ConfigValue) => parseEntryKey(String(path.at(-1)))

/** Yields an error for each value that repeats an earlier one, ignoring case and a trailing slash. */
function* findRepeated(values: ConfigValue[], says: string): Iterable<PathFault> {
  const seen = new Set<string>()
  for (const value of values) {
    const text = value.text?.toLowerCase().replace(/\/$/, '')
    if (text === undefined) continue
    if (seen.has(text)) yield value.finding(says, 'Keep one of the two, or rename this one.')
    seen.add(text)
  }
}

/** Checks that every cluster and user that the file refers to is defined under `clusters` or `people`. */
function* checkNames(file: ConfigValue, role: ProcessRole): Iterable<PathFault> {
  const clusters = ['channels.*.cluster', 'roles.*.clusters.*', 'hosts.*.cluster'].flatMap((path) => file.all(path))
  // Other places have the cluster as a prefix, as in `test/pve2` or `test/vm:100`.
  for (const entry of [...file.all('power.*'), ...file.all('probes.*')]) {
    clusters.push(new ConfigValue(parseKey(entry).cluster, entry.path))
  }
  for (const guest of file.all('watch.except.*')) {
    clusters.push(new ConfigValue(parseEntryKey(guest.text ?? '').cluster, guest.path))
  }
  // Skip this for the lab (Quorum on a simulator), which provides its own clusters.
  if (role !== 'lab') yield* findUnlisted(clusters, 'cluster', file.all('clusters.*.name'), 'clusters')

  // Entries with a colon are chat accounts or groups, such as `slack:U1`, rather than names from `people`.
  const roleHolders = ['roles.*.who.*', 'classroom.students.*', 'classroom.teachers.*']
    .flatMap((path) => file.all(path))
    .filter(({ text }) => !text?.includes(':'))
  const people = [...roleHolders, ...file.all('oncall.rotation.everyone.*')]
  yield* findUnlisted(people, 'person', file.all('people.*.name'), 'people')
}

function* findUnlisted(
  names: ConfigValue[],
  kind: string,
  listed: ConfigValue[],
  section: string,
): Iterable<PathFault> {
  const listedNames = listed.flatMap(({ text }) => text ?? [])
  for (const name of names) {
    if (name.text === undefined || listedNames.includes(name.text)) continue

    const [similarName] = closestMatches(name.text, listedNames, 1)
    const contents = listedNames.length > 0 ? `${section} has ${listedNames.join(', ')}.` : `${section} has nobody yet.`
    const hint = similarName ? `Did you mean ${similarName}?` : `Add it; ${contents}`
    yield name.finding(`names a ${kind} that ${section} does not have`, hint)
  }
}

function* checkClusterTokens(written: ConfigValue): Iterable<PathFault> {
  for (const cluster of written.all('clusters.*')) {
    if (!isMap(cluster.value)) continue

    const [token, tokens] = [cluster.at('token'), cluster.at('tokens')]
    if (token.isGiven && tokens.isGiven) {
      yield token.finding('stands beside tokens', 'Keep token for everything, or tokens: { read, act, access }.')
    } else if (tokens.isGiven && !tokens.at('read').isGiven) {
      yield tokens.finding('has no read', 'Add read: { id: …, secret: … }, a token with the role PVEAuditor.')
    } else if (!token.isGiven && !tokens.isGiven) {
      yield cluster.finding('has neither token nor tokens', `Add token: { id: quorum@pve!bot, secret: \${NAME} }.`)
    }
  }
}

/** Checks that a web chat without sign-in only listens on a loopback address. */
function* checkWebSignIn(file: ConfigValue): Iterable<PathFault> {
  const web = file.at('chat').at('web')
  const host = hostAndPort(web.at('listen').text ?? '127.0.0.1:8484')?.host
  if (web.at('signIn').text !== 'none' || host === undefined || isLoopback(host)) return

  const says = 'is none on an address that other machines reach: anyone could be anyone there'
  yield web.at('signIn').finding(says, 'Write signIn: link, or listen on 127.0.0.1.')
}

function* checkSlackTokens(file: ConfigValue, role: ProcessRole): Iterable<PathFault> {
  const slack = file.at('chat').at('slack')
  const [app, bot] = [slack.at('appToken'), slack.at('botToken')]
  if (bot.text?.startsWith('xapp-')) yield bot.finding('is an app-level token', 'The bot token begins with xoxb-.')
  if (app.text?.startsWith('xoxb-')) yield app.finding('is a bot token', 'The app-level token begins with xapp-.')

  const isReachable = app.isGiven || slack.at('signingSecret').isGiven
  if (role === 'tool' || !bot.isGiven || isReachable) return

  yield slack.finding(
    'has a bot token, and no way for Slack to reach the bot',
    'Add appToken (Socket Mode, needs no public address) or signingSecret (HTTP at /slack/events).',
  )
}

/** Checks that every user has a chat account or a push contact, and that Pushover is set up if someone uses it. */
function* checkContacts(written: ConfigValue): Iterable<PathFault> {
  for (const person of written.all('people.*')) {
    if (!isMap(person.value)) continue

    const [ids, pushover] = [person.at('ids'), person.at('pushover')]
    if (pushover.isGiven && !written.at('oncall').at('pushover').isGiven) {
      const hint = `Register an application in Pushover, and add oncall.pushover: \${PUSHOVER_TOKEN}.`
      yield pushover.finding("needs the token of Pushover's application, and there is none", hint)
    }
    if (pushover.isGiven || person.at('ntfy').isGiven) continue

    const hint = 'Write ["slack:U1", "discord:42"], or give this person an ntfy or pushover contact.'
    if (!ids.isGiven) yield ids.finding('is missing', hint)
    if (Array.isArray(ids.value) && ids.value.length === 0) yield ids.finding('needs at least one entry', hint)
  }
}

function* checkOncallPolicy(file: ConfigValue): Iterable<PathFault> {
  const oncall = file.at('oncall')

  for (const recipient of oncall.all('policy.*.*.notify.*')) {
    if (recipient.text === 'pager' && !oncall.at('pager').isGiven) {
      yield recipient.finding('names the pager, and there is none', 'Add oncall.pager: { url: …, key: … }.')
    }
    if ((recipient.text === 'person' || recipient.text === 'next') && !oncall.at('rotation').isGiven) {
      const hint = 'Add oncall.rotation: { everyone: [ana] }.'
      yield recipient.finding('names the person on call, and there is no rotation', hint)
    }
  }

  for (const steps of oncall.all('policy.*')) {
    let latestMs = 0
    for (const after of steps.all('*.after')) {
      const ms = parseDurationMs(after.text ?? '') ?? 0
      const hint = 'Write the steps in the order of their times.'
      if (ms < latestMs) yield after.finding('comes before the step above it', hint)
      latestMs = Math.max(latestMs, ms)
    }
  }
}

function* checkPowerSources(written: ConfigValue): Iterable<PathFault> {
  for (const node of written.all('power.*')) {
    if (node.at('redfish').isGiven && node.at('webhook').isGiven) {
      yield node.finding('has both redfish and webhook', 'Keep the one that switches this node.')
    }

    const hasPowerSource = ['mac', 'webhook', 'redfish'].some((key) => node.at(key).isGiven)
    if (!isMap(node.value) || hasPowerSource) continue

    yield node.finding(
      'has neither mac nor webhook nor redfish',
      'Add mac: … for Wake-on-LAN, redfish: … for a BMC, or webhook: … that switches it on.',
    )
  }
}

/**
 * Checks that the UPS battery outlasts the countdown and the wait for guests, which both come before any node is shut
 * down.
 */
function* checkUpsRules(file: ConfigValue): Iterable<PathFault> {
  for (const rule of file.all('clusters.*.ups.shutdown')) {
    const readMs = (key: string, defaultText = '') => parseDurationMs(rule.at(key).text ?? defaultText) ?? Number.NaN
    const waitMs = readMs('countdown', upsRuleDefaults.countdown) + readMs('forceAfter', upsRuleDefaults.forceAfter)
    const runsOutTooEarly = readMs('runtimeLeft') <= waitMs
    if (!runsOutTooEarly) continue

    const says = `leaves no time for the nodes: countdown and forceAfter take ${waitMs / 1000}s together`
    yield rule.at('runtimeLeft').finding(says, 'Write a longer runtimeLeft, or a shorter countdown or forceAfter.')
  }
}

function* checkRunsQuorumOn(file: ConfigValue): Iterable<PathFault> {
  for (const location of file.all('clusters.*.runsQuorumOn')) {
    if (isMap(location.value) && location.at('guest').isGiven === location.at('node').isGiven) {
      yield location.finding('needs either guest or node', 'Write { guest: 100 } or { node: pve1 }.')
    }
  }
}

/** Checks that each probe is keyed by a guest, such as `vm:100`, and has exactly one target, which isn't local. */
function* checkProbes(file: ConfigValue, role: ProcessRole): Iterable<PathFault> {
  for (const probe of file.all('probes.*')) {
    if (!/^(?:vm|ct):[1-9]\d{2,8}$/.test(parseKey(probe).name)) {
      yield probe.finding('is not the name of a guest', 'Write "vm:NUMBER" or "ct:NUMBER", in quotes.')
    }

    const [tcp, http] = [probe.at('tcp'), probe.at('http')]
    if (isMap(probe.value) && tcp.isGiven === http.isGiven) {
      yield probe.finding('needs either tcp or http', 'Write { tcp: ADDRESS:PORT } or { http: URL }.')
    }

    const url = URL.canParse(http.text ?? '') ? new URL(http.text ?? '') : undefined
    const hosts = [[tcp, hostAndPort(tcp.text ?? '')?.host] as const, [http, url && hostOf(url)] as const]
    for (const [target, host] of hosts) {
      const isLocal = host !== undefined && (isLoopback(host) || isLinkLocal(host))
      if (role === 'lab' || !isLocal) continue

      const hint = "Write the guest's own address."
      yield target.finding("is an address of Quorum's own machine or link, not of a guest", hint)
    }
  }
}

/**
 * Checks that the machine, disk and network of an unattended installation are fully specified, since it erases a disk.
 */
function* checkInstallations(written: ConfigValue): Iterable<PathFault> {
  const hosts = written.all('hosts.*').filter((host) => host.at('install').isGiven)
  for (const host of hosts) {
    const install = host.at('install')
    if (!isMap(install.value)) continue

    if (!host.at('mac').isGiven) {
      yield install.finding('needs mac beside it', 'Add mac: … of the card with its address.')
    }

    const disk = install.at('disk')
    if (isMap(disk.value) && disk.at('serial').isGiven === disk.at('wwn').isGiven) {
      yield disk.finding('needs either serial or wwn', 'Write { serial: … } or { wwn: "0x…" }.')
    }

    const networkKeys = ['cidr', 'gateway', 'dns'].filter((name) => install.at(name).isGiven)
    if (networkKeys.length === 1 || networkKeys.length === 2) {
      yield install.finding('needs cidr, gateway and dns together', 'Give all three, or none for DHCP.')
    }
  }

  const http = written.at('http')
  const host = hostAndPort(http.at('install').at('listen').text ?? '')?.host
  const servesOtherMachines = hosts.length > 0 && host !== undefined && !isLoopback(host)
  if (!servesOtherMachines || http.at('tls').isGiven) return

  const hint = 'Add tls: { cert: …, key: … } under http: the medium pins that certificate.'
  yield http.at('install').finding('needs http.tls', hint)
}
