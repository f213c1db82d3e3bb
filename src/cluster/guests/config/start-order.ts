/**
 * Parses the `startup` argument of `vm set`, and formats the resulting setting for chat cards.
 *
 * Proxmox's `startup` option, such as `order=2,up=30,down=60`, sets a guest's position in its node's start order, the
 * delay before the next guest starts, and the shutdown timeout. Proxmox always replaces the whole value, so when a user
 * types only `up=10`, we merge it with the parts that are already stored.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { normalizeWord } from '../../../core/normalize-word.ts'
import { parseOptions, printOptions } from './grammar.ts'
import { parseStartup } from './startup.ts'

const partTexts = defineTexts({
  en: {
    order: 'order {order}',
    up: 'the next guest starts {seconds} s later',
    down: 'up to {seconds} s to shut down',
  },
  es: {
    order: 'orden {order}',
    up: 'el siguiente guest inicia {seconds} s después',
    down: 'hasta {seconds} s para apagarse',
  },
})

/** The errors that `changeStartup` can throw. A command that calls it must include them in its own errors. */
export const startupErrors = defineTexts({
  en: {
    'bad-startup': {
      says: '"{given}" is not a start order. Write startup:2, startup:order=2,up=30,down=60 or startup:none. up is the seconds until the next guest starts, and down the seconds to shut down. Numbers go from 0 to 99999.',
      hint: 'help vm set',
    },
  },
  es: {
    'bad-startup':
      '«{given}» no es un orden de inicio. Escribe un número, orden=2,up=30,down=60 o ninguno. up son los segundos hasta que inicia el siguiente guest, y down los segundos para apagarse. Los números van de 0 a 99999.',
  },
})
const startupError = createErrorFactory(startupErrors.en)

const nonePattern = /^(?:none|ningun[oa])$/
/** Matches one part, such as `up=30`, `up=none` or just `2` (the order). `orden` is Spanish for `order`. */
const partPattern = /^(?:(?<name>order|orden|up|down)=)?(?<value>\w+)$/

/**
 * Applies user input such as `2`, `order=2,up=30,down=60` or `up=none` to the stored option, and returns the new value.
 * Parts that the user didn't mention are kept. Returns `undefined` if no parts remain, as after `none`.
 * @throws UserError `bad-startup`
 */
export function changeStartup(stored: string | undefined, typed: string): string | undefined {
  const text = normalizeWord(typed.trim())
  if (nonePattern.test(text)) return undefined

  const changes = new Map<string, number | undefined>()
  for (const typedPart of text.split(/[,\s]+/)) {
    const part = parsePart(typedPart)
    if (!part || changes.has(part.name)) throw startupError('bad-startup', { given: typed })
    changes.set(part.name, part.value)
  }

  // A removed part is `undefined` in `changes`, which overrides the stored value and is then left out.
  const { order, up, down } = { ...parseOptions(stored, 'order'), ...Object.fromEntries(changes) }
  return printOptions({ order, up, down }) || undefined
}

/** Parses one part, or returns `undefined` if it is invalid. A result without `value` means "remove this part". */
function parsePart(typed: string): { name: string; value?: number } | undefined {
  const { name: typedName = 'order', value = '' } = partPattern.exec(typed)?.groups ?? {}
  const name = typedName === 'orden' ? 'order' : typedName

  if (nonePattern.test(value)) return { name }
  if (!/^\d{1,5}$/.test(value)) return undefined
  return { name, value: Number(value) }
}

/** Formats the option for display, such as "order 2, up to 60 s to shut down". Returns `''` if it isn't set. */
export function describeStartup(stored: string | undefined, language: Language): string {
  const { order, upSeconds, downSeconds } = parseStartup(stored)
  const texts = partTexts[language]

  const parts: string[] = []
  if (order !== undefined) parts.push(interpolate(texts.order, { order }))
  if (upSeconds !== undefined) parts.push(interpolate(texts.up, { seconds: upSeconds }))
  if (downSeconds !== undefined) parts.push(interpolate(texts.down, { seconds: downSeconds }))
  return parts.join(', ')
}
