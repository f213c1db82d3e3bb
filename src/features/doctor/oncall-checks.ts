import { type Found, result, type Say } from './say.ts'

/** Settings for alerts. */
export interface OncallLook {
  /** People of the rotation. `isReached`: has an account on a connected platform. */
  people: readonly { name: string; isReached: boolean }[]
  /** `unseen`: this process does not have the secret for incoming calls of the pager. */
  pager: 'none' | 'unseen' | 'one-way' | 'both-ways'
  hasHeartbeat: boolean
}

/** Checks that somebody would be alerted about incidents, and about a failure of the bot itself. */
export const oncallChecks = ({ people, pager, hasHeartbeat }: OncallLook, say: Say): Found[] => [
  rotationCheck(people, say),
  pagerCheck(pager, say),
  hasHeartbeat
    ? result('pass', 'Heartbeat', say('heartbeatPass'))
    : result('warn', 'Heartbeat', say('heartbeatNone'), `# heartbeat: { url: …, every: 60s }, ${say('oncallPage')}`),
]

function rotationCheck(people: OncallLook['people'], say: Say): Found {
  const what = say('oncall')
  const names = (all: OncallLook['people']) => ({ names: all.map(({ name }) => name).join(', ') })
  const [first, ...others] = people.filter(({ isReached }) => !isReached)
  if (people.length === 0) {
    return result('warn', what, say('oncallNobody'), '# /pve oncall rotation ana luis')
  }
  if (!first) return result('pass', what, say('oncallPass', names(people)))
  const next = `# people: [{ name: ${first.name}, ids: ["slack:U1"] }]`
  return result('fail', what, say('oncallLost', names([first, ...others])), next)
}

function pagerCheck(pager: OncallLook['pager'], say: Say): Found {
  if (pager === 'unseen') return result('pass', 'Pager', say('pagerUnseen'))
  if (pager === 'both-ways') return result('pass', 'Pager', say('pagerPass'))
  return pager === 'none'
    ? result('warn', 'Pager', say('pagerNone'), `# oncall: { pager: { url: …, key: … } }, ${say('oncallPage')}`)
    : result('warn', 'Pager', say('pagerOneWay'), `# oncall.pager.hookSecret, ${say('oncallPage')}`)
}
