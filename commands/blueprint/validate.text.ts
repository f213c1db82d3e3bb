/** The texts and examples of `blueprint validate`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Run the drills of a blueprint to prove that the cluster works as described',
    act: "Run a blueprint's drills",
    aliases: [],
    args: { file: 'Name of the blueprint, such as azuay' },
    strings: {
      title: 'Validate blueprint {file} (drills: {count})',
      drill: 'Failure of {node} ({kind})',
      wanted: '{name} on {to}',
      within: 'within {within}: {what}',
      runs: 'as predicted',
      none: 'Blueprint {file} has no drills',
      noneText: 'To add one: validate: [{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }]',
      other:
        'Failure of {node}: the blueprint expects {name} on {to}, but predicted is {predicted}. See: impact {node}',
      stays: 'no recovery',
      click: '{drill}: select node {node}, then Shutdown; watch Datacenter → HA; power the node on again',
    },
    errors: {
      'not-as-planned': {
        says: 'The cluster does not match blueprint {file} yet: {todo} steps to do, {impossible} not possible.',
        hint: 'blueprint plan {file}',
      },
      'validate-closed': {
        says: 'The drill on {node} cannot start:\n{checks}',
        hint: 'drill plan {node} kind:{kind}',
      },
    },
  },
  es: {
    summary: 'Ejecutar los simulacros de un plano para probar que el clúster funciona como se describe',
    act: 'Validar un plano',
    aliases: ['validar'],
    args: { file: 'Nombre del plano, por ejemplo azuay' },
    strings: {
      title: 'Validar el plano {file} (simulacros: {count})',
      drill: 'Falla de {node} ({kind})',
      wanted: '{name} en {to}',
      within: 'en {within}: {what}',
      runs: 'como está previsto',
      none: 'El plano {file} no tiene simulacros',
      noneText: 'Para agregar uno: validate: [{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }]',
      other: 'Falla de {node}: el plano espera a {name} en {to}, pero está previsto {predicted}. Mira: impact {node}',
      stays: 'ninguna recuperación',
      click: '{drill}: selecciona el nodo {node}, luego Shutdown; mira Datacenter → HA; enciende el nodo otra vez',
    },
    errors: {
      'not-as-planned':
        'El clúster todavía no coincide con el plano {file}: {todo} pasos por hacer, {impossible} no son posibles.',
      'validate-closed': 'El simulacro en {node} no puede empezar:\n{checks}',
    },
  },
})

export const examples: Example[] = [
  { input: 'blueprint validate azuay', refuses: 'not-as-planned' },
  { input: 'blueprint validate nowhere', refuses: 'blueprint-unknown' },
]
