import { describeArg, findArg } from './args.ts'
import type { Command } from './command.ts'
import type { Token } from './parse.ts'
import { plain } from './plain.ts'

const englishNames: ReadonlyMap<string, string> = new Map(
  Object.entries({
    nombre: 'name',
    nodo: 'node',
    nodos: 'nodes',
    nucleos: 'cores',
    memoria: 'memory',
    disco: 'disk',
    almacenamiento: 'storage',
    plantilla: 'template',
    grupo: 'group',
    tipo: 'type',
    servidor: 'server',
    contenido: 'content',
    puertos: 'ports',
    repositorio: 'repository',
    leccion: 'lesson',
    escalabilidad: 'scalability',
    recursos: 'resources',
    instalacion: 'installation',
    soporte: 'support',
  }),
)

const englishChoices: ReadonlyMap<string, string> = new Map(
  Object.entries({ energia: 'power', red: 'network', disco: 'disk', apagado: 'shutdown', espanol: 'es', ingles: 'en' }),
)

/** Reads `memoria:4G` as `memory:4G` and `red` as `network`, but only where the command has that argument or choice. */
export function translateArguments(tokens: readonly Token[], command: Command): Token[] {
  return tokens.map((token, index) => {
    // In `--disk almacenamiento:32G` and `almacenamiento:iso/a.iso`, the Spanish word is the name of a storage.
    const isValue = /^(?:--|—|–)|[:=]$/.test(tokens[index - 1]?.text ?? '') || token.text.includes('/')
    if (token.quoted || isValue) return token
    const [, typedName, value = ''] = /^(\p{L}+)[:=](.*)$/su.exec(token.text) ?? []
    if (typedName === undefined)
      return { ...token, text: translateChoice(token.text, command.positionals?.[index] ?? '', command) }
    const name = englishNames.get(plain(typedName)) ?? typedName
    const choice = translateChoice(value, name, command)
    if (!findArg(command.args, name) || (name === typedName && choice === value)) return token
    return { ...token, text: `${name}:${choice}` }
  })
}

function translateChoice(value: string, name: string, { args }: Command): string {
  const schema = findArg(args, name)
  const english = englishChoices.get(plain(value))
  return schema && english && describeArg(schema).options?.includes(english) ? english : value
}
