#pragma once

#include "options.hpp"

#include <nlohmann/json.hpp>

#include <map>
#include <string>
#include <vector>

namespace bench {

/// The value below which this fraction of the values lies; zero if there are
/// none.
double percentile(std::vector<double> xs, double fraction);

/// The median; for an even number of values the mean of the middle two.
double median(const std::vector<double>& xs);

/// The measured figures of all runs, by name. Each is shown as its median over
/// the runs, with minimum and maximum.
class figures {
public:
  void add(const std::string& name, double value) {
    values_[name].push_back(value);
  }

  bool has(const std::string& name) const {
    return values_.contains(name);
  }

  double median_of(const std::string& name) const;

  /// The median of the ratios within each run, in which changes of the machine's speed
  /// cancel out.
  double ratio_of(const std::string& name, const std::string& other) const;

  /// "0.466 (0.455 .. 0.502)"
  std::string show(const std::string& name, int digits = 3) const;

  /// If the options ask for it, prints one line:
  /// `{"bench":NAME,"figures":{NAME:{"median":..,"min":..,"max":..},..}}`
  void print_json(const options& opts, const std::string& bench) const;

private:
  std::map<std::string, std::vector<double>> values_;
};

} // namespace bench
