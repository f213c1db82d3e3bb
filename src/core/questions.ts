import type { Language } from './language.ts'

interface Rule {
  language: Language
  pattern: RegExp
  /** The command that answers; `$1` is what the pattern found. */
  line: string
}

const articles = { en: '(?:an? |the )?', es: '(?:una? |el |la |los |las )?' }

/** What may stand between "por qué" and the name: "¿por qué está apagada web1?" */
const fillers = [
  'no',
  'se',
  'el nodo',
  'la vm',
  'est[ao]n?',
  'funciona',
  'responde',
  'inicia',
  'arranca',
  'prende',
  'enciende',
  '(?:apagad|detenid|caid)[oa]',
  'apago',
  'cayo',
]

/**
 * Greetings and plain questions of people who know no command yet, and the command that answers each. Patterns match a whole
 * line without accents and punctuation; the first match wins. Only commands that read may stand here.
 */
const rules: readonly Rule[] = [
  {
    language: 'en',
    pattern: /^(?:hi|hello|hey|good (?:morning|afternoon|evening))(?: (?:there|all|quorum|bot))?$/i,
    line: 'hello',
  },
  {
    language: 'es',
    pattern: /^(?:hola|buenas|buen dia|buen[oa]s (?:dias|tardes|noches)|que tal)(?: (?:a todos|quorum|bot))?$/i,
    line: 'hello',
  },
  { language: 'en', pattern: /^who are you$/i, line: 'hello' },
  { language: 'es', pattern: /^(?:y tu )?quien eres$/i, line: 'hello' },
  { language: 'en', pattern: /^(?:thanks|thank you|thx)(?: .{1,20})?$/i, line: 'hello thanks' },
  { language: 'es', pattern: /^(?:muchas |mil )?gracias(?: .{1,20})?$/i, line: 'hello thanks' },
  {
    language: 'en',
    pattern:
      /^(?:(?:please )?help(?: me)?(?: please)?|i need help|what (?:can|do) (?:you|i|we) do(?: here)?|how does (?:this|it) work|commands)$/i,
    line: 'help',
  },
  {
    language: 'es',
    pattern:
      /^(?:ayudame|(?:necesito )?ayuda(?: por favor)?|que (?:puedes|sabes|puedo|podemos) hacer(?: aqui)?|como (?:funciona|se usa)(?: esto)?|comandos)$/i,
    line: 'help',
  },
  {
    language: 'en',
    pattern: /^(?:how (?:is|are) (?:everything|things|the cluster)|is everything (?:ok|fine)|what is the status)$/i,
    line: 'status',
  },
  {
    language: 'es',
    pattern: /^(?:como esta (?:todo|el cluster)|(?:esta )?todo bien|estado del cluster)$/i,
    line: 'status',
  },
  { language: 'en', pattern: /^(?:show|list)(?: me)?(?: all)?(?: the)? (?:vms|virtual machines)$/i, line: 'vm list' },
  {
    language: 'es',
    pattern: /^(?:muestra|muestrame|lista|ver)(?: todas)?(?: las)? (?:vms?|maquinas(?: virtuales)?)$/i,
    line: 'vm list',
  },
  {
    language: 'en',
    pattern:
      /^(?:what(?: is|s)|is anything|(?:what|which) (?:vms|nodes|guests) are) (?:down|broken|offline|wrong)(?: (?:right )?now)?$/i,
    line: 'down',
  },
  {
    language: 'es',
    pattern:
      /^(?:(?:que (?:\w+ )?(?:estan?|hay)|hay algo) (?:caid[oa]s?|fallando|mal)|que (?:se cayo|falla))(?: ahora)?$/i,
    line: 'down',
  },
  { language: 'en', pattern: /^why (?:is|was|does|did) (\S+) .+$/i, line: 'why $1' },
  {
    language: 'es',
    pattern: new RegExp(`^por que (?:(?:${fillers.join('|')}) )*(\\S+)(?: .+)?$`, 'i'),
    line: 'why $1',
  },
  { language: 'en', pattern: new RegExp(`^what(?: is|s| are) ${articles.en}(.+)$`, 'i'), line: 'glossary $1' },
  { language: 'es', pattern: new RegExp(`^que (?:es|son|significa) ${articles.es}(.+)$`, 'i'), line: 'glossary $1' },
]

const longestQuestion = 200

/** The command that answers a greeting or a plain question, and the language it was asked in; undefined for anything else. */
export function questionIn(text: string): { line: string; language: Language } | undefined {
  if (text.length > longestQuestion) return undefined
  const said = text
    .normalize('NFD')
    .replace(/\p{Diacritic}/gu, '')
    .replace(/(?<![¿?¡!.,;:'’])[¿?¡!.,;:'’]+(?=\s|$)|(?<=^|\s)[¿¡]+|['’]/gu, '')
    .trim()
    .replace(/\s+/g, ' ')
  for (const { pattern, line, language } of rules) {
    if (pattern.test(said)) return { line: said.replace(pattern, line), language }
  }
  return undefined
}
