/** The kinds of value in quorum.yaml for push notifications. No fault quotes a value, since most of them are secrets. */
import { Secret } from '../core/secret.ts'
import { expectations, leaf, rejectValue, tokenSecret } from './kinds.ts'
import { parseSafeUrl } from './network-kinds.ts'

/** The server's own rule for the name of a topic. */
const topicPattern = /^[\w-]{1,64}$/

/** Anybody who knows the topic on a public server can read it and write to it, so its URL is a secret. */
export const ntfyTopicUrl = leaf(
  'the URL of a topic',
  `Write https://SERVER/TOPIC, or \${NAME} for one in the environment.`,
  (text) => {
    const url = parseSafeUrl(text.trim())
    if (url.search !== '' || url.hash !== '') {
      rejectValue('has a ? or # part', 'Write https://SERVER/TOPIC alone; an access token stands in token.')
    }

    const path = url.pathname.replace(/\/+$/, '')
    const topic = path.split('/').at(-1) ?? ''
    if (!topicPattern.test(topic)) rejectValue('does not end in a topic of at most 64 letters, digits, - or _')
    return new Secret(url.origin + path)
  },
)

/** A user key or an application's token: Pushover gives both the same form. */
export const pushoverKey = tokenSecret
  .refine((key) => /^[A-Za-z0-9]{30}$/.test(key.reveal()), {
    message: 'must be 30 letters and digits',
    params: { hint: 'Copy it from the dashboard of Pushover.', showValue: false },
  })
  .register(expectations, { expects: '30 letters and digits' })

/** The base of Pushover's API, to which the paths of messages and receipts are added. */
export const pushoverUrl = leaf('a URL', 'Write https://NAME/1, or leave it out.', (text) => {
  const { origin, pathname } = parseSafeUrl(text)
  const path = pathname.replace(/(?:\/1(?:\/messages\.json)?)?\/*$/, '')
  return `${origin}${path}/1`
})
