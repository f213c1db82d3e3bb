import { describe, expect, it } from 'vitest'
import { strings } from '../../../../src/app/runtime.ts'
import type { Card } from '../../../../src/core/cards/outbox.ts'
import { type Language, languages } from '../../../../src/core/language.ts'
import { timestampsAsText } from '../../../../src/core/time.ts'
import type { UpsState } from '../../../../src/features/power/ups/outage.ts'
import { buildOutageMessage } from '../../../../src/features/power/ups/outage-card.ts'
import { buildUpsCards } from '../../../../src/features/power/ups/ups-cards.ts'
import { PowerFailure, rule, shutDown, shuttingDown } from './power-failure.ts'

function buildCards(state: UpsState, language: Language = 'en'): Card[] {
  const renderContext = { strings: strings[language], language, tz: 'UTC', nameOf: () => 'Ana' }
  const about = { cluster: 'main', rule, job: 'j-1', hash: () => 'x', toCardTime: (ms: number) => ms }
  const notices = buildUpsCards(state, { target: 'web:ops', renderContext }, about)
  const { outage, silence, forcedFlag } = state
  if (!outage) return notices

  const message = buildOutageMessage(
    outage,
    { ...about, isSilent: silence?.phase === 'alerted', forcedFlag },
    renderContext,
  )
  return [{ key: `incident-${outage.beganAtMs}`, target: 'web:ops', stage: 0, message }, ...notices]
}

/** The title of each message in the channel, as it ends up. */
function listTitles({ history }: PowerFailure): string[] {
  const cards = history.flatMap((state) => buildCards(state))
  return [...new Map(cards.map(({ key, message }) => [key, timestampsAsText(message.title)])).values()]
}

const listButtons = ({ state }: PowerFailure) => buildCards(state)[0]?.message.actions?.map(({ id }) => id)

describe('the messages about a UPS', () => {
  it('are one card and three lines, however often the mains flap', () => {
    const failure = new PowerFailure()
    failure.facts.rule = { ...rule, stableForMs: 20_000 }
    for (let flap = 0; flap < 4; flap++) failure.reads('battery').reads('mains', 12)

    expect(listTitles(failure.reads('mains', 12))).toEqual([
      'Power is back for main',
      'Power returned for main at 03:12 UTC',
      'Power failed again for main at 03:12 UTC',
      'Power is stable again for main',
    ])
  })

  it('say nothing of a short silence', () => {
    expect(listTitles(new PowerFailure().reads('stale', 18).reads('mains').reads('stale', 18))).toEqual([])
  })

  it('are one alert and its end for a UPS that falls silent again and again', () => {
    const failure = new PowerFailure()
    for (let silence = 0; silence < 3; silence++) failure.reads('stale', 24).reads('mains')

    expect(listTitles(failure)).toEqual([
      'The UPS of main answers again',
      'The UPS of main answered again at 03:13 UTC',
    ])
  })

  it('show a falling runtime only twice a minute', () => {
    const failure = new PowerFailure().reads('battery').reads('noRuntime', 28)
    expect(failure.outage?.shown.status.runtimeSeconds).toBe(1500)
    expect(failure.reads('noRuntime').outage?.shown.status.runtimeSeconds).toBeUndefined()
  })

  it('offer Abort in the countdown, also when the UPS falls silent in it', () => {
    const failure = new PowerFailure().reads('critical', 10)
    expect(listButtons(failure)).toEqual(['cancel'])

    expect(listButtons(failure.reads('stale', 22))).toEqual(['cancel'])
    expect(buildCards(failure.state)[0]?.message.text).toMatch(/^The UPS no longer answers/)
  })

  it('offer Abort on the message about the countdown only while that runs', () => {
    const failure = new PowerFailure().reads('critical', 10)
    expect(buildCards(failure.state)[1]?.message.actions).toMatchObject([{ id: 'cancel' }])

    for (const { state } of [failure.reads('mains'), shuttingDown()]) {
      expect(buildCards(state)[1]?.message.actions).toBeUndefined()
    }
  })

  it.each(languages)('have no empty place in %s', (language) => {
    const aborted = new PowerFailure().reads('critical', 10)
    aborted.clicksAbort()
    const failures = [
      aborted.reads('critical').reads('stale', 22),
      new PowerFailure().reads('critical', 10).reads('stale', 22).reads('critical', 4).reads('mains', 302),
      shuttingDown().endsJob('failed', 'stopping').reads('low', 4).reads('stale', 22),
      shutDown().reads('stale', 22).reads('mainsLow', 302).reads('mainsNearlyEmpty').reads('mains').reads('battery'),
      shutDown().reads('mains', 302).endsJob('warning', 'starting').reads('mains'),
    ]

    // Times are slow to format, so only one state of each kind is shown.
    const describeKind = ({ outage, silence }: UpsState) =>
      [outage?.stage, outage?.countdown?.state, silence?.phase].join()
    const statesByKind = new Map(
      failures.flatMap(({ history }) => history).map((state) => [describeKind(state), state]),
    )
    const messages = [...statesByKind.values()]
      .flatMap((state) => buildCards(state, language))
      .map(({ message }) => message)

    expect(JSON.stringify(messages)).not.toMatch(/\{\w+\}|undefined/)
  })
})
