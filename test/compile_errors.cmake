# Compiles FILE with COMPILER and expects one error with TEXT for each line
# `// error: TEXT`, and no others. The output must stay readable: at most 25
# lines per error, or LINES.
if(NOT LINES)
  set(LINES 25)
endif()
set(limit)
if(COMPILER MATCHES "clang")
  # It stops after 20 errors.
  set(limit -ferror-limit=0)
endif()
list(TRANSFORM INCLUDE PREPEND -I)
execute_process(
  COMMAND ${COMPILER} -std=c++20 -fsyntax-only ${limit} ${INCLUDE} ${FILE}
  OUTPUT_VARIABLE output ERROR_VARIABLE output)
string(REPLACE ";" "," output "${output}")
string(REGEX REPLACE "\n *" " " joined "${output}")
file(STRINGS ${FILE} expected REGEX "^// error: ")
foreach(line ${expected})
  string(REPLACE "// error: " "" text "${line}")
  string(FIND "${joined}" "${text}" at)
  if(at EQUAL -1)
    message(SEND_ERROR "the compiler does not report: ${text}")
  endif()
endforeach()
list(LENGTH expected errors_expected)
string(REGEX MATCHALL " error: " errors "${output}")
list(LENGTH errors errors)
string(REGEX MATCHALL "\n" lines "${output}")
list(LENGTH lines lines)
math(EXPR most_lines "${LINES} * ${errors_expected}")
if(NOT errors EQUAL errors_expected OR errors EQUAL 0 OR lines GREATER most_lines)
  message("${output}")
  message(SEND_ERROR "${errors} errors in ${lines} lines instead of "
                     "${errors_expected}")
endif()
