#pragma once

// What the parts of kvnode add to the status, the findings, the metrics and the health of
// a member.

#include "kvnode/backup/backup_schedule.hpp"
#include "kvnode/capacity/report.hpp"
#include "kvnode/service/server_facts.hpp"
#include "kvnode/store/comparison_table.hpp"

#include <functional>
#include <memory>

namespace kvnode {

/// The revisions, the health, and the advice that names commands of kvnode.
reporter store_reporter(const std::shared_ptr<const server_facts>& facts);

reporter comparison_reporter(const std::function<comparison_news()>& news);

reporter capacity_reporter(const std::function<capacity_report()>& report);

reporter backup_reporter(const std::function<backup_report()>& report);

} // namespace kvnode
