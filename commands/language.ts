/** The `language` command, which shows or changes the language that Quorum uses to reply to this user. */
import { z } from 'zod'
import { answer, defineCommand, planAction } from '../src/core/command.ts'
import { languages } from '../src/core/language.ts'
import { arg } from '../src/core/values/args.ts'
import { examples, phrases, text } from './language.text.ts'

export default defineCommand({
  role: 'anyone',
  // It only changes the user's own preference, so it is treated like a read-only command.
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ language: arg.choice(languages).optional() }),
  positionals: ['language'],
  text,
  phrases,
  examples,
  plan({ args, caller, translate, services }) {
    // Each title is written in its own language, so that a change is confirmed in the new one.
    const titles = { en: translate('english'), es: translate('spanish') }

    const { language } = args
    if (language === undefined) return answer({ title: titles[caller.language], text: translate('other') })

    return planAction({
      title: translate('will', { language }),
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        await services.preferences.setLanguage(caller.identity, language)
        return { state: 'ok', title: titles[language] }
      },
    })
  },
})
