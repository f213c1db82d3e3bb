/**
 * Recognizes chat messages that only agree or decline, such as "yes please", "dale" or "no, never mind", in English and
 * Spanish. This lets users answer a confirmation by typing instead of clicking.
 *
 * Each word list below is a comma-separated list of regular expressions, matched in lower case and without accents.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { anyOf } from './markers.ts'

/** `ok` is a weaker agreement than `yes`, because users also say it about other things. */
export type YesOrNo = 'yes' | 'ok' | 'no'

const yes = anyOf(
  `yes+, yse, yep, yeah, yea, yup, si+, sip, confirm(?:ed|ar|ado|a|o)?, affirmative, afirmativo, approved?, aprobado`,
)
const ok = anyOf(`ok(?:ay|ey|is?)?, kk?, y, sure(?: thing)?, absolutely, definitely, of course,
  please(?: do)?, i know, understood, better, continue, entiendo, entendido, continua, tambien, right, exactly, great, good, (?:run|ship|schedule|send) it, (?:apply|save)(?: it)?, cool, ya, yah,
  (?:im |i am )sure, (?:estoy )?segur[oa], (?:that )?works(?: for me)?, all good, good to go, make it so, orale, andale, excelente, genial, joya,
  bien, asi mismo, me parece(?: bien)?, vamos, aplica(?:lo)?, hacelo, de una vez, ✅, 👌, \\+1, fine, alright, all right, correct,
  perfect, proceed, lgtm, do (?:it|that), go(?: ahead| for it| on)?, (?:that )?(?:sounds|looks) (?:good|right|fine|great)(?: to me)?,
  thats (?:it|right|fine|correct|good|better|the one), that one, lets (?:go|do it), vale, dale, claro(?: que si)?, listo, bueno, va, sale,
  adelante, hazl[oa], hagale, proced[ae], correcto, exacto, perfecto, de acuerdo, de una, esta bien,
  asi(?: es| esta bien)?, es[aeo](?: mism[oa])?, simon, va que va, por supuesto, obvio, ejecutal[oa],
  programal[oa], hagalo, metele, mandale, 👍`)
const no = anyOf(`no+, nope, nel, nah, nop, cancel, abort, stop, wait, hold (?:on|off), never ?mind,
  nvm, (?:forget|scratch|leave|skip)(?: about)?, (?:dont|do not)(?: do)?, not (?:now|yet), cancel(?:ar?|alo|ala),
  olvid(?:alo|ate), me arrepenti, deja(?:lo|la)?, espera(?:te)?, alto, nada, (?:ahora|ya) no,
  (?:no )?(?:lo )?hagas`)

const courtesy = anyOf(`please, kindly, sir, senor, po, pls, plz, por favor, porfa, porfis, then, entonces,
  pues, nomas, oh, ah, hmm+`)
/** Words that may accompany a yes but not a no, because "no, now" corrects the time instead of declining. */
const now = 'now|ahora|ya'
const thanks = anyOf(`thanks, thank you, cheers, thx, gracias`)
/** Words that may accompany a no, as in "forget it" or "no, sorry". */
const withRefusal = anyOf(`it, that, this, actually, sorry, ok, eso, asi, mejor, todavia, aun, por ahora,
  perdon`)

/**
 * Builds a pattern for one to eight expressions from `main` and `others`, at least one of them from `main`. Each
 * expression must be followed by a space.
 */
const createPattern = (main: string, others: string): RegExp =>
  new RegExp(`^(?=(?:.* )?(?:${main}) )(?:(?:${main}|${others}) ){1,8}$`, 'u')

const patterns: readonly (readonly [YesOrNo, RegExp])[] = [
  ['yes', createPattern(yes, `${ok}|${now}|${courtesy}|${thanks}`)],
  // Don't allow `thanks` here. "Ok, thanks" more often ends a conversation than confirms something.
  ['ok', createPattern(ok, `${now}|${courtesy}`)],
  ['no', createPattern(no, `${withRefusal}|${courtesy}|${thanks}`)],
]

const maxReplyLength = 80

/** Classifies a message that consists only of agreement or refusal. Returns `undefined` for anything else. */
export function readYesOrNo(text: string): YesOrNo | undefined {
  if (text.length > maxReplyLength) return undefined

  const words = normalizeWord(unwrapLine(text))
    .replace(/['’]/g, '')
    .split(/[\s¡!.,;…]+/)
  const line = `${words.filter(Boolean).join(' ')} `
  return patterns.find(([, pattern]) => pattern.test(line))?.[0]
}

/** Matches a leading "yes, " (captured) or "ok, ". A leading "y " is excluded, since it is Spanish for "and". */
const openingYesPattern = new RegExp(`^(?:(${yes})|(?!y )(?:${ok}))[\\s¡!.,;]+(?:(?:${ok})[\\s,]+){0,2}`, 'u')

/**
 * Splits a message such as "yes, reboot it" into its leading agreement and the rest. Returns `undefined` if it has
 * none.
 */
export function splitOpeningYes(text: string): { reply: YesOrNo; rest: string } | undefined {
  const line = unwrapLine(text).normalize('NFC')
  const [opening, plainYes] = openingYesPattern.exec(normalizeWord(line)) ?? []
  return opening === undefined ? undefined : { reply: plainYes ? 'yes' : 'ok', rest: line.slice(opening.length) }
}
