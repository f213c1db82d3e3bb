/** The schema for a cluster's `ups` section in quorum.yaml. The UPS is read through Network UPS Tools (NUT). */
import { hostAndPort } from './address.ts'
import { duration, leaf, map, matching } from './kinds.ts'

const nutPort = 3493

const nutAddress = leaf(
  'the address of a NUT server',
  `Write HOST or HOST:PORT, for example 10.0.0.9:${nutPort}. Of ups@HOST, the part before the @ belongs in name.`,
  (text) => {
    const address = hostAndPort(text) ?? hostAndPort(`${text}:${nutPort}`)
    return address?.port === 0 ? undefined : address
  },
)

const upsName = matching(
  /^[\w.-]{1,64}$/,
  'a name of letters, digits, dots, hyphens or underscores',
  'Write the name that stands in brackets in ups.conf; upsc -l HOST lists the names.',
)

export const upsRuleDefaults = { countdown: '60s', forceAfter: '2m', stableFor: '5m' }

/**
 * When and how to shut down the cluster during a power cut:
 * - `runtimeLeft`: the remaining battery time at which the countdown starts.
 * - `countdown`: how long users have to abort the shutdown.
 * - `forceAfter`: how long a guest gets to shut down before it is stopped by force.
 * - `stableFor`: how long mains power must be back before the cluster is started again.
 */
const shutdown = map({
  runtimeLeft: duration('10s', '24h'),
  countdown: duration('1s', '1h').prefault(upsRuleDefaults.countdown),
  forceAfter: duration('1s', '1h').prefault(upsRuleDefaults.forceAfter),
  stableFor: duration('1s', '24h').prefault(upsRuleDefaults.stableFor),
})

export const ups = map({ address: nutAddress, name: upsName.prefault('ups'), shutdown: shutdown.optional() })
