/**
 * The schemas for push notification settings (ntfy and Pushover) in quorum.yaml. Their errors never quote the value,
 * since most of these are secrets.
 */
import { Secret } from '../core/secret.ts'
import { expectations, leaf, rejectValue, tokenSecret } from './kinds.ts'
import { parseSafeUrl } from './network-kinds.ts'

/** The topic names that an ntfy server accepts. */
const topicPattern = /^[\w-]{1,64}$/

/** An ntfy topic's URL. It is a secret, because anyone who knows a topic on a public server can read and post to it. */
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

/** A Pushover user key or application token. Both have the same format. */
export const pushoverKey = tokenSecret
  .refine((key) => /^[A-Za-z0-9]{30}$/.test(key.reveal()), {
    message: 'must be 30 letters and digits',
    params: { hint: 'Copy it from the dashboard of Pushover.', showValue: false },
  })
  .register(expectations, { expects: '30 letters and digits' })

/** The base URL of Pushover's API, normalized to end in `/1`. The message and receipt paths are appended to it. */
export const pushoverUrl = leaf('a URL', 'Write https://NAME/1, or leave it out.', (text) => {
  const { origin, pathname } = parseSafeUrl(text)
  // Strip any trailing `/1` or `/1/messages.json`, so that a URL pasted from Pushover's documentation works too.
  const path = pathname.replace(/(?:\/1(?:\/messages\.json)?)?\/*$/, '')
  return `${origin}${path}/1`
})
