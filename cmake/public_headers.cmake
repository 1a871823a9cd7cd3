# Sets `result` to the headers that applications can include, relative to `root`: the API
# in caf/raft/, those listed here, and those that these include.
function(caf_raft_public_headers root result)
  file(GLOB pending RELATIVE ${root} CONFIGURE_DEPENDS ${root}/caf/raft/*.hpp)
  foreach(name election_trial history invariants linearizability machine_trial message_trial
               run_events same_everywhere sample_store sent_once sim_catalog sim_remote
               swarm_faults swarm_plan swarm_shrink timeline_page)
    list(APPEND pending caf/raft/testing/${name}.hpp)
  endforeach()
  list(APPEND pending caf/raft/admin/as_json.hpp)
  # For programs that put a server together themselves, as kvnode does.
  foreach(name admin/console admin/health admin/json admin/json_views
               admin/member_changes admin/member_routes admin/operations admin/reporter
               http/access http/audit http/credentials http/failures http/guards
               http/http_counters
               http/http_server http/http_settings http/request_fields http/routes
               http/protocol_session http/text http/tls_stream http/tokens http/worker_part
               backup/new_file backup/restore_steps offline/invitation offline/version_switch
               offline/found_cluster offline/stopped_member offline/survivors
               data/loopback support/automatic_certificate
               support/certificate_authority support/control_groups support/countdown
               support/headroom support/pem support/plain_text support/repeated_task
               support/tcp_socket support/tls_context support/tls_identity
               support/watched_files)
    list(APPEND pending caf/raft/${name}.hpp)
  endforeach()
  # Those of the last release stay, also if no other one includes them.
  list(APPEND pending caf/raft/compat/io_turn.hpp)
  set(headers "")
  while(pending)
    list(POP_FRONT pending header)
    list(APPEND headers ${header})
    file(STRINGS ${root}/${header} includes REGEX "^ *# *include \"caf/raft/")
    foreach(include IN LISTS includes)
      string(REGEX REPLACE "^[^\"]*\"([^\"]*)\".*" "\\1" included "${include}")
      if(NOT included IN_LIST headers AND NOT included IN_LIST pending
         AND EXISTS ${root}/${included})
        list(APPEND pending ${included})
      endif()
    endforeach()
  endwhile()
  set(${result} ${headers} PARENT_SCOPE)
endfunction()
