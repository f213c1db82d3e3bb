import { test } from 'vitest'
import { languages } from '../../../src/core/language.ts'
import { Crew, realTakeover } from '../../fixtures/test-installation.ts'
import { Channel } from './installation.ts'
import { playTuesday } from './tuesday.ts'

test.concurrent.for(languages)(
  'the daily work of a small team in the web chat (%s)',
  { timeout: 180_000 },
  async (language, { onTestFinished }) => {
    const crew = await Crew.start({ speed: 50 })
    onTestFinished(() => crew.close())
    const channel = new Channel(await crew.both({ ...(await crew.environment('tuesday')), ...realTakeover }))
    let last = await channel.type(`language ${language}`)
    const textOf = (card: typeof last) => {
      last = card
      return JSON.stringify(card)
    }
    await playTuesday(
      crew,
      { type: (line) => channel.type(line).then(textOf), press: (label) => channel.press(last, label).then(textOf) },
      language,
    )
  },
)
