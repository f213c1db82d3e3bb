import { defineSwitchCommand } from '../../src/features/course/classroom/switch-command.ts'

export default defineSwitchCommand({
  verb: 'restore',
  opposite: 'cut',
  spanishVerb: 'restaurar',
  text: {
    en: {
      summary: 'Restore the power or the network of a node in every practice cluster',
      power: 'Power of {node} restored for the class',
      network: 'Network of {node} restored for the class',
      button: 'Cut again',
    },
    es: {
      summary: 'Restaurar la energía o la red de un nodo en todos los clústeres de práctica',
      power: 'Energía de {node} restaurada para la clase',
      network: 'Red de {node} restaurada para la clase',
      button: 'Cortar otra vez',
    },
  },
})
