// Exercise 1: answers with what it is sent.
import { faultAmong, handle } from './node.mjs';

const fault = faultAmong(
  'lower-case', // changes the text
  'wrong-field', // calls it `text`
);

handle('echo', ({ echo }) => {
  if (fault === 'wrong-field') return { text: echo };
  return { echo: fault === 'lower-case' ? echo.toLowerCase() : echo };
});
