import { test } from 'vitest'
import { languages } from '../../../src/core/language.ts'
import { realTakeover, TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel } from './installation.ts'
import { playTuesday } from './tuesday.ts'

test.concurrent.for(languages)(
  'the daily work of a small team in the web chat (%s)',
  async (language, { onTestFinished }) => {
    const installation = await TestInstallation.start({ speed: 50 })
    onTestFinished(() => installation.close())
    const channel = new Channel(
      await installation.both({ ...(await installation.environment('tuesday')), ...realTakeover }),
    )
    let last = await channel.type(`language ${language}`)
    const textOf = (card: typeof last) => {
      last = card
      return JSON.stringify(card)
    }
    await playTuesday(
      installation,
      { type: (line) => channel.type(line).then(textOf), press: (label) => channel.press(last, label).then(textOf) },
      language,
    )
  },
)
